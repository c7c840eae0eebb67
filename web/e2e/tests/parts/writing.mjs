// A part of everyday.spec.mjs: text as people write it.
import assert from 'node:assert/strict'
import { axe } from '../../fixtures/axe.mjs'
import { until } from '../../fixtures/member.mjs'
import { composer, log, row } from '../../fixtures/page.mjs'

export const copied = (page) => page.evaluate(() => navigator.clipboard.readText())

export async function writing({ alice, bob, step }) {
  step('everyday: text as people write it')
  await composer(bob).fill('Packing **list**:\n- stove\n- _two_ canisters\n\n```sh\ngrep -r "<b>" .\n```\nMap: trails.example.org/ridge')
  await composer(bob).press('Enter')
  const list = row(alice, 'Packing')
  await list.locator('strong', { hasText: 'list' }).waitFor()
  assert.equal(await list.locator('li').count(), 2)
  assert.equal(await list.locator('em').evaluate((element) => getComputedStyle(element).fontSynthesisStyle), 'auto', 'italic text looks like any other')
  assert.equal(await list.locator('a').getAttribute('href'), 'https://trails.example.org/ridge')
  await list.getByRole('button', { name: 'Copy code' }).click()
  assert.equal(await copied(alice), 'grep -r "<b>" .')

  step('everyday: keys format the text, and the browser undoes that')
  await composer(bob).fill('so loud')
  for (const [key, text] of [['b', 'so **loud**'], ['i', 'so **_loud_**'], ['z', 'so **loud**']]) {
    await composer(bob).press(`Control+${key}`)
    assert.equal(await composer(bob).inputValue(), text)
  }
  await composer(bob).fill('')

  step('everyday: names and emoji are completed, a single emoji is large')
  await composer(bob).pressSequentially('ask @al')
  await bob.getByRole('option', { name: 'alice' }).waitFor()
  assert.deepEqual(await axe(bob, 'suggestions'), [])
  await composer(bob).press('Enter')
  await composer(bob).pressSequentially('about it :cof')
  await bob.getByRole('option', { name: ':coffee:' }).waitFor()
  await composer(bob).press('Tab')
  assert.equal(await composer(bob).inputValue(), 'ask @alice about it ☕ ')
  await composer(bob).press('Enter')
  await row(alice, 'ask @alice').locator('.mention-you').waitFor()
  await bob.getByRole('button', { name: 'Emoji', exact: true }).click()
  await bob.getByLabel('Find an emoji').fill('tad')
  assert.deepEqual(await axe(bob, 'emoji'), [])
  await bob.getByRole('button', { name: 'party popper' }).click()
  assert.equal(await composer(bob).inputValue(), '🎉')
  await composer(bob).press('Enter')
  await log(alice).locator('.text-large', { hasText: '🎉' }).waitFor()

  step('everyday: several lines are pasted as one message')
  await bob.evaluate(() => navigator.clipboard.writeText('first line\nsecond line\n\nthird'))
  await composer(bob).focus()
  for (const key of ['Control+v', 'Enter']) await bob.keyboard.press(key)
  await until('one message with its lines', async () => (await row(alice, 'first line').locator('.text').textContent()) === 'first line\nsecond line\n\nthird')
}
