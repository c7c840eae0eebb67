// The main screens of a phone in a pseudo-language whose texts are 40 % longer, and in other scripts.
import assert from 'node:assert/strict'
import { phone, tap as tapOn } from '../fixtures/finger.mjs'
import { phoneChat } from '../fixtures/phoneChat.mjs'
import { test } from '../fixtures/test.ts'

const ACCENTED = [...'áƀçđéƒĝĥíĵķĺɱñóƥɋŕšťúṽŵẋýž']
const MARK = '¦'

/** Returns an English text with other letters, a mark, and 40 % more of them. Its values stay. */
function pseudo(english) {
  const accented = english.replace(/\{\w+\}|[a-z]/giu, (part) => (part.length > 1 ? part : ACCENTED[Number.parseInt(part, 36) - 10]))
  const extra = Math.ceil(0.4 * english.replace(/\{\w+\}/gu, '').length) - 1
  return MARK + accented + 'ööö ööööö '.repeat(extra).slice(0, extra).trimEnd()
}

/** Runs in the page: returns the visible English words, and the translated texts that are cut off. */
function inspect({ mark, allowed }) {
  const found = { untranslated: [], cut: [] }
  const top = [...document.querySelectorAll('[role=dialog], [role=menu]')].at(-1) ?? document.body
  const walker = document.createTreeWalker(top, NodeFilter.SHOW_TEXT)
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    const [text, holder, range] = [node.textContent, node.parentElement, new Range()]
    if (!holder.checkVisibility({ visibilityProperty: true }) || holder.closest(allowed.within)) continue
    if (/[a-z]{4}/iu.test(text.replaceAll(new RegExp(allowed.words, 'gu'), ''))) found.untranslated.push(text)
    range.selectNode(node)
    const { left, right } = range.getBoundingClientRect()
    for (let box = holder; box !== null && text.includes(mark); box = box.parentElement) {
      const { overflowX } = getComputedStyle(box)
      const edges = box.getBoundingClientRect()
      const isClipped = (overflowX !== 'visible' || box === document.body) && (left < edges.left - 1 || right > edges.right + 1)
      if (isClipped) found.cut.push(`${text} in .${box.className}`)
    }
  }
  return found
}

async function visitScreens(page, title, look) {
  const tap = (selector) => tapOn(page.locator(selector).first())
  const close = async () => {
    await page.keyboard.press('Escape')
    await page.locator('[role=dialog], [role=menu]').waitFor({ state: 'detached' })
  }
  const opened = async (name, selector) => {
    await page.locator(selector).first().waitFor()
    await page.evaluate(() => Promise.allSettled(document.getAnimations().filter((one) => Number.isFinite(one.effect.getComputedTiming().endTime)).map(({ finished }) => finished)))
    await look(name)
  }
  await page.locator('.list-item').first().waitFor({ state: 'attached' })
  if (await page.locator('.only-narrow').isVisible()) await tap('.only-narrow')
  await opened('list', '.me-button')
  await tap('.me-button')
  await opened('own menu', '.menu .icon-settings')
  await tap('.menu .icon-settings')
  await opened('settings', '.settings .icon-language')
  await tap('.settings .icon-language')
  await opened('languages', '.account-buttons')
  await page.goBack()
  await close()
  await page.keyboard.press('Alt+n')
  await opened('new chat', '.new-chat')
  await close()
  await tapOn(page.getByRole('navigation').getByRole('button', { name: title }).first())
  await opened('chat', '.message')
  await page.keyboard.press('Alt+m')
  await opened('details', '.panel-parts')
}

test.use({ guests: ['bob'] })

test('languages', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const { title } = await phoneChat(nodes)
  const open = async (locale) => (await phone(browser, nodes.urls.alice, locale, watch, { locale, viewport: { width: 390, height: 740 } })).page

  step('languages: nothing is untranslated or cut off with longer texts')
  const page = await open('de')
  await page.locator('.list-item').first().waitFor({ state: 'attached' }) // it has signed in
  await page.route('**/assets/words-de.json', async (route) => {
    const catalogue = await (await route.fetch()).json()
    await route.fulfill({ json: { ...catalogue, texts: Object.fromEntries(Object.keys(catalogue.texts).map((english) => [english, pseudo(english)])) } })
  })
  await page.reload()
  await page.getByText(MARK).first().waitFor({ state: 'attached' })
  // What users wrote, previews that end in an ellipsis, what only a screen reader gets, and the names of languages.
  const allowed = { words: `DeMes|CONTRIBUTING|alice|Lake|Ridge|${title}`, within: '.said, .list-title, .list-preview, .visually-hidden, .nothing, [lang]:not(html)' }
  const faults = []
  await visitScreens(page, title, async (name) => {
    const { untranslated, cut } = await page.evaluate(inspect, { mark: MARK, allowed })
    faults.push(...untranslated.map((text) => `${name}: untranslated: ${text}`), ...cut.map((text) => `${name}: cut off: ${text}`))
  })

  for (const [locale, language, direction] of [['ar-EG', 'ar', 'rtl'], ['hi-IN', 'hi', 'ltr'], ['zh-CN', 'zh-Hans', 'ltr']]) {
    step(`languages: a browser in ${locale} gets its language, and no other`)
    const other = await open(locale)
    await other.locator(`html[lang="${language}"][dir="${direction}"]`).waitFor()
    const loaded = await other.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name.split('/').at(-1)))
    assert.deepEqual(loaded.filter((name) => name.startsWith('words-')), [`words-${language}.json`])
    if (process.env.SHOTS) await visitScreens(other, title, (name) => other.screenshot({ path: `${process.env.SHOTS}/${language}-${name.replace(' ', '-')}.png` }))
  }
  assert.deepEqual(faults, [])
})
