// Runs axe-core in a page whose policy allows no injected scripts: through the debugger, not through the page.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

const source = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

/** Returns one line for each violation. */
export async function axe(page, name) {
  // What is still fading in has other colours than it will have.
  await page.evaluate(async () => {
    const ending = document.getAnimations().filter((each) => each.effect?.getComputedTiming().endTime !== Infinity)
    await Promise.allSettled(ending.map((each) => each.finished))
  })
  // Firefox 153 crashes when axe reads properties such as ariaLabelledByElements. Without them, axe reads the attributes.
  await page.evaluate(() => {
    if (!navigator.userAgent.includes('Firefox/')) return
    for (const property of Object.keys(Element.prototype)) if (/^aria\w+Elements$/.test(property)) delete Element.prototype[property]
  })
  const isLoaded = await page.evaluate(() => window.axe !== undefined)
  if (!isLoaded) await page.evaluate(source)
  const found = await page.evaluate(async () => (await window.axe.run(document, { resultTypes: ['violations'] })).violations)
  return found.flatMap((violation) =>
    violation.nodes.map((node) => `${name}: ${violation.id}: ${node.target.join(' ')}: ${node.failureSummary.replaceAll('\n', ' ')}`),
  )
}
