// Walks through the screens of a phone with a notch, and measures what a finger has to hit. With SHOTS, it takes pictures.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { phone, tap } from '../fixtures/finger.mjs'
import { chatIn, composer, row } from '../fixtures/page.mjs'
import { phoneChat } from '../fixtures/phoneChat.mjs'
import { start } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const UPRIGHT = { top: 47, right: 0, bottom: 34, left: 0 }
const SIDEWAYS = { top: 0, right: 47, bottom: 21, left: 47 }

/** Runs in the page. Returns one line for each fault of the topmost dialog or menu, or else of the screen. */
async function faultsOn(insets) {
  const [TARGET_PX, FONT_PX] = [44, 16]
  do await new Promise(requestAnimationFrame)
  while (document.querySelector('[data-starting-style], [data-ending-style]') !== null)
  await Promise.allSettled(document.getAnimations().map((each) => each.finished))
  const scope = [...document.querySelectorAll('[role=dialog], [role=menu]')].at(-1) ?? document.body
  const shown = (selector) => [...scope.querySelectorAll(selector)].filter((it) => it.checkVisibility({ visibilityProperty: true }) && !it.closest('.visually-hidden, .nothing'))
  const faults = []
  const fault = (element, what) => faults.push(`${element.localName}.${element.className} “${(element.ariaLabel ?? element.textContent).slice(0, 30)}” ${what}`)
  // A link in a sentence is as large as its words.
  for (const control of shown('button, input, select, textarea, summary, a[href]:not(p a, li a), [role=option], [role^=menuitem]')) {
    const { width, height } = (control.matches('[type=checkbox], [type=radio]') ? control.labels[0] ?? control : control).getBoundingClientRect()
    if (Math.min(width, height) < TARGET_PX - 0.01) fault(control, `has ${width} × ${height}`)
  }
  for (const field of shown('input, select, textarea')) if (parseFloat(getComputedStyle(field).fontSize) < FONT_PX) fault(field, 'makes iOS zoom')
  for (const element of [scope, ...shown(':not(pre, input)')]) {
    if (/auto|scroll/.test(getComputedStyle(element).overflowY) && element.scrollWidth > element.clientWidth) fault(element, 'is wider than its place')
  }
  if (document.documentElement.scrollWidth > screen.width) fault(document.body, 'scrolls sideways')
  const { top, right, bottom, left } = scope.getBoundingClientRect()
  const room = { top, right: innerWidth - right, bottom: innerHeight - bottom, left }
  for (const [side, inset] of Object.entries(insets)) if (room[side] < inset - 0.5) fault(scope, `leaves the safe area at the ${side}`)
  return faults
}

/** Returns the moves of a walk. Each measures where it arrives. */
async function walker({ page, devtools, go, entries, depth }, faults) {
  let insets
  const check = async (name) => {
    faults.push(...(await page.evaluate(faultsOn, insets)).map((fault) => `${name}: ${fault}`))
    if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/targets-${name.replaceAll(/\W+/g, '-')}.png` })
  }
  const turn = async (next, size) => {
    insets = next
    await page.setViewportSize(size)
    await devtools.send('Emulation.setSafeAreaInsetsOverride', { insets })
  }
  const control = (name) => page.getByRole('button', { name, exact: true }).or(page.getByRole('menuitem', { name, exact: true })).last()
  /** Taps controls one after the other, and measures when `ready` is there. */
  const open = async (names, ready = '[role=dialog]') => {
    for (const name of names) await tap(typeof name === 'string' || name instanceof RegExp ? control(name) : name)
    await page.locator(ready).last().waitFor()
    await check(names.join(' '))
  }
  /** Goes back until so many entries and dialogs are left. */
  const backTo = async (n, dialogs = Math.max(0, n - 1)) => {
    await go(n + 1 - (await entries()).currentIndex)
    await depth(n)
    await page.locator('[role=dialog], [role=menu]').nth(dialogs).waitFor({ state: 'detached' })
  }
  await turn(UPRIGHT, { width: 360, height: 740 })
  return { check, turn, open, backTo }
}

async function inList({ page, check, open, backTo }) {
  const visit = async (...how) => { await open(...how); await backTo(0) }
  await chatIn(page, /Another chat/).waitFor()
  await check('list')
  await page.getByRole('searchbox').fill('station')
  await page.locator('.search-hit').waitFor()
  await check('matches')
  await page.getByRole('searchbox').fill('')
  await open(['Start or join a chat'])
  await visit(['New group'])
  await open([/your profile/], '[role=menu]')
  await visit(['Quit DeMes'])
  await open([/your profile/, 'Settings'], '.settings')
  const sections = [
    ['Profile'], ['General'], ['Privacy and security', 'Set a passphrase'], ['Storage and network'],
    ['Backup and recovery', 'Back up automatically', 'Back up without messages', 'Create account file'],
  ]
  for (const taps of sections) {
    await open(taps)
    await backTo(1, 1)
  }
  await visit([/^Devices/, 'Add a device'], '.invite-link')
}

async function inChat({ page, finger, title, check, open, backTo }) {
  const visit = async (...how) => { await open(...how); await backTo(1) }
  await open([chatIn(page, title)], '.reaction')
  assert.deepEqual(await axe(page, 'chat on a phone'), [])
  await open(['More'], '[role=menu]')
  await visit(['Chat details', /^Mute this chat/, /^Disappearing messages/, 'Chat settings', /^Delivery/, 'Advanced', 'Details'])
  await visit([page.locator('.bar-host')], '.ranking')
  await visit(['Members', 'Edit group'], '.edit-group')
  await visit(['More', 'Jump to a date'])
  await visit(['More', 'Manage chat', 'Leave chat'])
  await open(['More', 'Search messages', 'Filters'])
  await page.getByRole('combobox').first().fill('station')
  await page.locator('.search-hit').waitFor()
  await check('found')
  await backTo(1)
  await open(['More', 'Invite'])
  await open(['Create invite link', 'Options'], '.invite-text')
  await visit(['Show QR code'], '.qr')
  await open(['Members', /^Delivery/, 'Advanced', page.locator('summary')])
  await page.locator('.member', { hasText: 'reachable' }).locator('.avatar-asleep').waitFor()
  assert.deepEqual(await axe(page, 'members on a phone'), [])
  await open([/^bob/], '.person-head')
  await open(['Verify safety number'], '.digits')
  await backTo(2)
  await visit(['Add your own server'], '.keeper-guide')
  await open(['Add a file or poll'], '[role=menu]')
  await visit(['New poll or list'])
  await visit(['Emoji'])
  await visit([row(page, 'I bring').locator('.state')])
  await visit([page.locator('.file-picture')])
  await start(page, 'An app')
  await check('app')
  await backTo(1)
  for (const [action, ready] of [['React'], ['Forward'], ['Info'], ['Select', '.selection-bar'], ['Edit', '.composer-reply']]) {
    await finger.hold(row(page, 'I bring').locator('.text p'), page.getByRole('menu'))
    await check('sheet')
    await open([action], ready)
    if (action !== 'Edit') await backTo(1)
  }
  await tap(page.getByRole('button', { name: 'Cancel editing' }))
  await page.locator('input[type=file]').setInputFiles({ name: 'lake.jpg', mimeType: 'image/jpeg', buffer: Buffer.from('lake') })
  await composer(page).pressSequentially('@b')
  await page.getByRole('option').waitFor()
  await check('writing')
}

async function sideways({ turn, check, open }) {
  await turn(SIDEWAYS, { width: 844, height: 390 })
  await check('sideways')
  await open(['More'], '[role=menu]')
  await open(['Chat details'])
}

async function firstScreens({ page, check, open, backTo, nodes }) {
  await page.getByRole('button', { name: 'I already use DeMes' }).waitFor()
  await check('welcome')
  await open(['I already use DeMes'])
  await backTo(0)
  await page.goto(await nodes.add('dora', '--open-lobby'))
  await page.locator('.lobby').waitFor()
  await check('lobby')
  await page.goto(new URL(nodes.urls.bob).origin)
  await page.getByText('Sign in to DeMes').waitFor()
  await open(['Other ways'], '.field')
}

test.use({ guests: ['bob'] })

test('targets', async ({ browser, nodes, watch, step }) => {
  const chat = await phoneChat(nodes)
  await chat.bob.call('PUT', '/power', { mode: 'asleep' })
  const faults = []
  const walk = async (url, ...parts) => {
    const user = await phone(browser, url, 'phone', watch)
    const moves = await walker(user, faults)
    for (const part of parts) {
      step(`targets: ${part.name}`)
      await part({ ...chat, ...user, ...moves, nodes })
    }
  }
  await walk(nodes.urls.alice, inList, inChat, sideways)
  await walk(await nodes.add('carol'), firstScreens)
  assert.deepEqual([...new Set(faults)], [])
})
