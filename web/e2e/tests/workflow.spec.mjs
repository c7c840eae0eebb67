// The classic workflow in three browsers: a lobby or an invitation, talk, the host is killed, the talk goes on.
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { composer, invitationText, log, say } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
/** Members tell now and then how far they hold the chat. */
const HELD_MS = 60_000

const says = (page, text) => log(page).getByText(text, { exact: true })

/** The texts of a page's messages, top to bottom. */
const texts = (page) => log(page).locator('.text').allTextContents()

async function allSee(pages, text) {
  await Promise.all(pages.map((page) => says(page, text).waitFor({ timeout: SOON_MS })))
}

/** Waits until two pages show the same messages in one order, and returns them. */
async function sameOrder(pages) {
  let one
  await until('the same order on both pages', async () => {
    const [first, second] = await Promise.all(pages.map(texts))
    one = first
    return isDeepStrictEqual(first, second)
  })
  return one
}

/** The host's name, as a node says it. */
async function hostOf(url) {
  const { chats } = await member(url).call('GET', '/chats')
  return chats[0]?.host?.name
}

async function openAll(browser, nodes, watch) {
  const pages = {}
  for (const [name, url] of Object.entries(nodes.urls)) {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 } })
    const page = await context.newPage()
    page.setDefaultTimeout(SOON_MS)
    watch(page, name)
    await page.goto(url)
    pages[name] = page
  }
  return pages
}

/** Alice creates a chat in the page, and the others paste her invitation. */
async function invited({ alice, ...others }) {
  await alice.getByLabel('Chat name').fill('Trio')
  await alice.getByRole('button', { name: 'Create chat' }).click()
  await alice.getByRole('button', { name: 'Create invite link' }).click()
  const invitation = await invitationText(alice)
  for (const page of Object.values(others)) {
    await page.getByLabel('Invite link', { exact: true }).fill(invitation)
    await page.getByRole('button', { name: 'Join', exact: true }).click()
  }
}

/** Alice has a lobby with the others in it, as the manual's three terminals make it; each opens it, and she starts. */
async function fromLobby(pages) {
  for (const page of Object.values(pages)) await page.locator('.list-item').first().click()
  await pages.alice.getByRole('button', { name: 'Create invite link' }).waitFor()
  await pages.alice.getByRole('heading', { name: '3 online' }).waitFor()
  assert.deepEqual(await axe(pages.alice, 'lobby'), [])
  await pages.alice.getByRole('button', { name: 'Start chat' }).click()
  for (const page of Object.values(pages)) await log(page).locator('.host-line', { hasText: /became the host.* connection/ }).first().waitFor()
}

test('workflow', { tag: ['@engine', '@firefox'] }, ({ browser, nodes, watch, step }) => run({ browser, nodes, watch, step }, fromLobby))

test.describe(() => {
  test.use({ lobby: false })
  test('invitation', ({ browser, nodes, watch, step }) => run({ browser, nodes, watch, step }, invited))
})

async function run({ browser, nodes, watch, step }, comeTogether) {
  const pages = await openAll(browser, nodes, watch)
  const all = Object.values(pages)

  step('the address keeps no secret')
  for (const page of all) await page.waitForFunction(() => location.hash === '')

  step('three come together, and the chat starts')
  await comeTogether(pages)
  for (const page of all) await composer(page).waitFor()

  step('everybody talks, everybody sees it')
  for (const [name, page] of Object.entries(pages)) {
    await say(page, `hello from ${name}`)
    await allSee(all, `hello from ${name}`)
  }
  for (const page of all) await log(page).locator('.mine.is-settled').first().waitFor()
  // The marks are slow, so the next step runs meanwhile.
  const held = Promise.all(
    Object.entries(pages).map(([name, page]) =>
      page.getByRole('button', { name: /^(?:Delivered|Read by everyone)$/ }).first().waitFor({ timeout: HELD_MS }).then(
        () => null,
        () => `${name}'s message was never shown as delivered to everybody`,
      ),
    ),
  ).then((said) => said.filter((words) => words !== null))
  assert.deepEqual(await axe(pages.bob, 'chat'), [])

  step('a reply, and text that looks like markup')
  await log(pages.bob).locator('.message', { hasText: 'hello from alice' }).hover()
  await log(pages.bob).getByRole('button', { name: 'Reply to alice' }).first().click()
  await say(pages.bob, '<img src=x onerror=alert(1)>')
  await allSee(all, '<img src=x onerror=alert(1)>')
  await pages.carol.locator('.quote').getByText('hello from alice').waitFor()
  assert.equal(await pages.carol.locator('.text img').count(), 0, 'peer text became an element')

  step('everybody holds what was said') // before the kill: the page of a dead node gets no more marks
  assert.deepEqual(await held, [])

  step('all agree on the host')
  let host
  await until('one host for all', async () => {
    const hosts = new Set(await Promise.all(Object.values(nodes.urls).map(hostOf)))
    host = [...hosts][0]
    return hosts.size === 1 && host !== undefined
  })

  step(`${host} hosts and is killed`)
  const survivors = Object.fromEntries(Object.entries(pages).filter(([name]) => name !== host))
  const living = Object.values(survivors)
  nodes.kill(host)
  await say(living[0], 'said right after the kill')
  await allSee(living, 'said right after the kill')
  for (const name of Object.keys(survivors)) await until(`${name} has another host`, async () => ![host, undefined].includes(await hostOf(nodes.urls[name])))
  await until('both pages name the new host, and its own user is told', async () => {
    const next = await hostOf(nodes.urls[Object.keys(survivors)[0]])
    const told = await Promise.all(Object.entries(survivors).map(async ([name, page]) => {
      const words = name === next ? 'You host' : `${next} hosts`
      const line = new RegExp(`${name === next ? 'You' : next} (took over as|became the) host`)
      return (await page.locator('.bar-host', { hasText: words }).count()) === 1 && (await page.locator('.host-news', { hasText: line }).count()) > 0
    }))
    return told.every(Boolean)
  })
  assert.deepEqual(await axe(living[0], 'a new host'), [])
  if (process.env.SHOTS) await living[0].screenshot({ path: `${process.env.SHOTS}/workflow-new-host.png` })
  await pages[host].getByText('DeMes isn’t responding').waitFor()

  step('the reason survives a reload, and the crown opens the ranking')
  await living[0].reload()
  await living[0].bringToFront() // in Firefox, Enter presses a button only in the front window
  await living[0].locator('.bar-host').press('Enter')
  const ranking = living[0].getByRole('dialog', { name: 'Who hosts this chat' })
  await ranking.getByText(`${host} stopped answering`).first().waitFor()
  await ranking.getByRole('table').waitFor()
  assert.deepEqual(await axe(living[0], 'ranking'), [])
  await ranking.getByRole('button', { name: 'Close' }).press('Enter')
  await living[0].locator('.bar-host:focus').waitFor()

  step('the talk goes on and is settled')
  await say(living[1], 'still here')
  await allSee(living, 'still here')
  await log(living[1]).locator('.message.is-settled', { hasText: 'still here' }).waitFor()

  step('the composer of the dead node refuses nothing')
  await say(pages[host], 'typed while my node was gone')
  await log(pages[host]).locator('.is-pending').getByText('typed while my node was gone').waitFor()

  step('one order for all, nothing twice')
  const first = await sameOrder(living)
  assert.equal(new Set(first).size, first.length, `a message is shown twice: ${first}`)
  assert.equal(first.length, 6, `a message is missing: ${first}`)

  step(`${host}'s node is started again; its tab goes on by itself`)
  await nodes.restart(host)
  await allSee(all, 'typed while my node was gone')
  await log(pages[host]).locator('.message.is-settled', { hasText: 'typed while my node was gone' }).waitFor()
  await pages[host].waitForFunction(() => location.hash === '')
  await sameOrder([pages[host], living[0]])
}
