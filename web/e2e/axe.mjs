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
  await page.evaluate(source)
  // As text: the whole result is too deep for Firefox to pass on.
  const found = await page.evaluate(async () => JSON.stringify((await window.axe.run(document, { resultTypes: ['violations'] })).violations))
  return JSON.parse(found).flatMap((violation) =>
    violation.nodes.map((node) => `${name}: ${violation.id}: ${node.target.join(' ')}: ${node.failureSummary.replaceAll('\n', ' ')}`),
  )
}
