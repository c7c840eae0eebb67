// Three browsers chat without any installed device. One is removed and comes back, and then they lose their founder.
import assert from 'node:assert/strict'
import { closePanel, composer, inviteLink, log, memberIn, openAdvanced, panel, row, say, settled } from '../../fixtures/page.mjs'
import { startSite } from '../../fixtures/webapp/site.mjs'
import { button, choose, closeDialog, introduce, join, newVisitor, ordinaryLink, startChat } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

async function createLink(within) {
  await button(within, 'Create invite link').click()
  return inviteLink(within)
}

/** Each says something, and all read it. */
async function talk(pages, words) {
  const texts = pages.map((_, at) => `${words} ${at + 1}`)
  for (const [at, page] of pages.entries()) await say(page, texts[at])
  for (const page of pages) for (const text of texts) await row(page, text).waitFor()
  return texts
}

async function removal({ ana, ben, cleo, step }) {
  step('webapp alone: Cleo is removed, and reads nothing of what is said until she is invited again')
  await button(ana, 'Members').click()
  await memberIn(ana, /Cleo/).click()
  await button(ana, 'Remove from chat').click()
  await button(ana, 'Remove').click()
  await cleo.locator('.chat-over', { hasText: 'You were removed from this chat' }).waitFor()
  await ben.locator('.bar-sub', { hasText: '2 members' }).waitFor()
  await talk([ana, ben], 'A secret')
  step('webapp alone: Cleo comes back')
  await ana.getByRole('dialog').waitFor({ state: 'detached' })
  await button(ana, 'Invite').click()
  const link = await createLink(ana.getByRole('dialog'))
  await closeDialog(ana)
  await cleo.evaluate((address) => { location.href = address }, link)
  await button(cleo, 'Join').click()
  await composer(cleo).waitFor()
  await talk([ana, ben, cleo], 'Together again')
  assert.doesNotMatch(await log(cleo).innerText(), /A secret/u)
}

async function loss({ ana, ben, cleo, step }) {
  step('webapp alone: the founder is gone for good, and the others go on')
  await ana.context().close()
  const texts = await talk([ben, cleo], 'Without Ana')
  step('webapp alone: Ben continues without her')
  await openAdvanced(ben)
  await button(panel(ben), 'Is that device gone for good?').click()
  await button(ben, 'Continue without them').click()
  await ben.getByRole('dialog', { name: /^Continue without/ }).waitFor({ state: 'detached' })
  await closePanel(ben)
  step('webapp alone: Cleo is asked, and joins him')
  await button(cleo, 'Join them').click()
  await button(cleo.getByRole('dialog'), 'Join them').click()
  await cleo.getByRole('dialog').waitFor({ state: 'detached' })
  texts.push(...await talk([ben, cleo], 'We go on'))
  for (const page of [ben, cleo]) for (const text of texts) await settled(page, text)
}

test.use({ flags: [] }) // Chromium optimizes the module here, as it does for users

test('webappAlone', { tag: ['@chromium', '@firefox'] }, async ({ browser, nodes, watch, step }) => {
  const site = await startSite(nodes)
  await nodes.kill('alice')
  const [ana, ben, cleo] = await Promise.all(['ana', 'ben', 'cleo'].map((name) => newVisitor(browser, name, watch)))
  step('webapp alone: a visitor starts a chat')
  await startChat(ana, site.home, 'Ana', 'Book club')
  const link = await createLink(ana)
  step('webapp alone: one guest opens her link')
  await join(ben, link, 'Ben')
  step('webapp alone: another pastes it')
  await cleo.goto(site.home)
  await choose(cleo, 'Paste an invite')
  await cleo.getByLabel('Invite link').fill(ordinaryLink(link))
  await cleo.keyboard.press('Enter')
  await introduce(cleo, 'Cleo')
  step('webapp alone: all three talk')
  await talk([ana, ben, cleo], 'Hello')
  await removal({ ana, ben, cleo, step })
  await loss({ ana, ben, cleo, step })
})
