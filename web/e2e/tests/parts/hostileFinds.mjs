// What a hostile member puts into polls, into the names and contents of files, and so into the results of a search.
import assert from 'node:assert/strict'
import { harmless } from '../../fixtures/harmless.mjs'
import { until } from '../../fixtures/member.mjs'
import { short } from '../../fixtures/payloads.mjs'

/** Limits of the node for a poll. */
const OPTIONS = 30
const OPTION_CHARACTERS = 100

const SCRIPT = '<svg xmlns="http://www.w3.org/2000/svg" onload="window.owned=1"><script>window.owned=1</script></svg>'
/** A file says itself what it is. */
const TYPES = ['image/svg+xml', 'text/html', 'image/png', 'application/pdf', 'text/javascript', 'audio/mpeg', 'image/webp', 'application/xhtml+xml']

export async function hostileFinds({ page, bob, id, step }) {
  const texts = short(OPTION_CHARACTERS)
  step(`hostile: polls with ${texts.length} options`)
  for (let at = 0; at < texts.length; at += OPTIONS) {
    const options = texts.slice(at, at + OPTIONS)
    await bob.call('POST', `/chats/${id}/polls`, { question: texts[at], options, kind: 'vote', several: true })
  }
  await until('all options are shown', async () => (await page.locator('.poll-option').count()) === texts.length)
  await page.locator('.poll-option').last().click()
  await harmless(page, 'polls')

  step(`hostile: ${TYPES.length} files that are scripts`)
  for (const [at, type] of TYPES.entries()) await bob.upload(`/chats/${id}/files?${new URLSearchParams({ name: texts[at], type, text: texts.at(-at) })}`, SCRIPT)
  await until('all files are shown', async () => (await page.locator('.message-file').count()) === TYPES.length)
  for (const picture of await page.locator('.file-picture').all()) {
    await picture.press('Enter') // a click can miss: the list may still be moving
    await page.getByRole('dialog').waitFor()
    await harmless(page, 'a picture that is none')
    await page.keyboard.press('Escape')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  }
  await harmless(page, 'files')

  step('hostile: they are found')
  await page.keyboard.press('Control+f')
  for (const words of ['script', 'onerror', 'javascript']) {
    await page.getByRole('combobox', { name: 'Words in a message' }).fill(words)
    await page.locator('.search-text mark', { hasText: words }).first().waitFor()
    assert.ok((await page.locator('.search-hit').count()) > 5, `hardly anything was found for ${words}`)
    await harmless(page, `the results for ${words}`)
  }
  await page.keyboard.press('Escape')
  await page.locator('.search').waitFor({ state: 'detached' })
}
