// Calls on phones of 390 px: they fill the screen, have their buttons at the thumb, and shrink. With SHOTS=FOLDER, each screen is saved.
import { expect, type Locator, type Page } from '@playwright/test'
import { axe } from '../fixtures/axe.mjs'
import { NO_SCRIPT_OPTIMIZER } from '../fixtures/browser.mjs'
import { phone, tap } from '../fixtures/finger.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, composer, log } from '../fixtures/page.mjs'
import { startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const UPRIGHT = { width: 390, height: 780 }
const SIDEWAYS = { width: 780, height: 390 }
const WIDE = { width: 1100, height: 700 }
const CALLER = { viewport: UPRIGHT, permissions: ['microphone', 'camera'] }
const SAFE_AREA = { top: 47, bottom: 34 }

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true })
const call = (page: Page) => page.getByRole('region', { name: 'Call', exact: true })
const ring = (page: Page) => page.getByRole('region', { name: 'Incoming call' })

async function boxOf(element: Locator) {
  const box = await element.boundingBox()
  if (box === null) throw new Error(`${String(element)} is not shown`)
  return box
}

async function look(page: Page, name: string): Promise<void> {
  expect(await axe(page, name)).toEqual([])
  const folder = process.env['SHOTS']
  if (folder !== undefined) await page.screenshot({ path: `${folder}/call-${name}.png` })
}

/** Checks that an element fills the safe area and hides the chat, and that its buttons are at the thumb, large and uncovered. */
async function expectFilling(screen: Locator, names: string[]): Promise<void> {
  const page = screen.page()
  const body = await boxOf(page.locator('body'))
  await expect.poll(() => screen.boundingBox()).toEqual(body)
  await expect(composer(page)).toBeHidden()
  for (const name of names) {
    await tap(button(page, name), { trial: true })
    const { x, y, width, height } = await boxOf(button(page, name))
    const reach = body.width < body.height ? (y - body.y) / body.height : (x - body.x) / body.width
    expect(reach, `the place of ${name}`).toBeGreaterThan(0.5)
    expect(y + height, `the lower edge of ${name}`).toBeLessThanOrEqual(body.y + body.height)
    expect(Math.min(width, height), `the size of ${name}`).toBeGreaterThanOrEqual(44)
  }
}

const seesPictures = (page: Page, count: number) => expect.poll(
  () => page.locator('.call-tile video').evaluateAll((all: HTMLVideoElement[]) => all.filter(({ videoWidth }) => videoWidth > 0).length),
).toBe(count)

test.use({ flags: [NO_SCRIPT_OPTIMIZER, '--allow-loopback-in-peer-connection', '--use-fake-device-for-media-stream=fps=5'] })

test('a call of two on phones', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const { bob: bobsNode } = await startChat(nodes)
  const { account } = await bobsNode.call('GET', '/node')
  const { id } = await member(nodes.urls['alice']).call('POST', '/chats', { title: '', with: [account] })
  await until('bob is in the chat of two', async () => (await bobsNode.call('GET', '/chats')).chats.some((chat: { id: string }) => chat.id === id))
  await bobsNode.call('POST', `/chats/${id}/messages`, { text: 'Call me' })
  const { page: alice, go, depth, devtools } = await phone(browser, `${nodes.urls['alice']}&chat=${id}`, 'alice', watch, CALLER)
  const { page: bob } = await phone(browser, `${nodes.urls['bob']}&chat=${id}`, 'bob', watch, { ...CALLER, colorScheme: 'dark' })
  await devtools.send('Emulation.setSafeAreaInsetsOverride', { insets: SAFE_AREA })

  step('phone calls: the ring fills the screen, and a key meant for the composer does not answer')
  await tap(composer(bob))
  await look(alice, 'bar-of-two')
  await tap(button(alice, 'Start a call'))
  await expectFilling(call(alice), ['Mute', 'Turn camera on', 'Hang up'])
  expect((await boxOf(call(alice))).y).toBe(SAFE_AREA.top)
  await expectFilling(ring(bob), ['Answer', 'Decline', 'Answer with video'])
  await bob.keyboard.press('Enter')
  await look(alice, 'calling')
  await look(bob, 'ringing')
  await bob.setViewportSize(SIDEWAYS)
  await expectFilling(ring(bob), ['Answer', 'Decline'])
  await look(bob, 'ringing-sideways')
  await bob.setViewportSize(UPRIGHT)
  await bob.keyboard.press('Escape')
  await expect(log(bob).getByText('Call me')).toBeVisible()
  await look(bob, 'ringing-shrunk')
  await tap(button(bob, 'Enlarge the call'))
  await tap(button(bob, 'Answer'))
  await expect(call(bob)).toBeFocused()
  await expect(call(alice).getByRole('timer')).toBeVisible()
  await look(bob, 'voice-of-two')

  step('phone calls: back shrinks the call, which stays so until it is enlarged')
  await depth(2)
  await go(-1)
  await expect(button(alice, /^Enlarge the call/)).toBeFocused()
  await composer(alice).fill('One moment')
  await look(alice, 'voice-shrunk')
  await tap(button(alice, 'All chats'))
  await tap(chatIn(alice, /^bob/))
  await expect(composer(alice)).toBeVisible()
  await tap(button(alice, /^Enlarge the call/))
  await tap(button(alice, 'Hang up'))
  await expect(composer(bob)).toBeVisible()
  await depth(1)

  step('phone calls: a video call starts with one tap')
  await tap(button(alice, 'Start a video call'))
  await expect(ring(bob)).toContainText('Video call from alice')
  await tap(button(bob, 'Answer with video'))
  await seesPictures(alice, 2)
  await expectFilling(call(bob), ['Mute', 'Turn camera off', 'Hang up'])
  await look(alice, 'video-of-two')
  await bob.setViewportSize(SIDEWAYS)
  await expectFilling(call(bob), ['Mute', 'Turn camera off', 'Hang up'])
  await look(bob, 'video-sideways')
  await tap(button(alice, 'Shrink the call'))
  await seesPictures(alice, 2)
  await look(alice, 'video-shrunk')

  step('phone calls: a problem shows, and covers no button')
  await bob.evaluate(() => {
    navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('Permission denied', 'NotAllowedError'))
  })
  await tap(button(bob, 'Turn camera off'))
  await tap(button(bob, 'Turn camera on'))
  for (const size of [SIDEWAYS, UPRIGHT]) {
    await bob.setViewportSize(size)
    const [notice, buttons] = [await boxOf(bob.locator('.toast-problem')), await boxOf(call(bob).locator('.call-buttons'))]
    expect(notice.x + notice.width < buttons.x || notice.y + notice.height < buttons.y).toBe(true)
  }
  await look(bob, 'problem')

  step('phone calls: in a narrow window with a keyboard, a ring gives the focus back')
  await tap(button(alice, 'Hang up'))
  const { page: typist } = await phone(browser, `${nodes.urls['bob']}&chat=${id}`, 'typist', watch, { ...CALLER, isMobile: false, hasTouch: false })
  await composer(typist).click()
  await tap(button(alice, 'Start a call'))
  await expectFilling(ring(typist), [])
  await tap(button(alice, 'Hang up'))
  await expect(composer(typist)).toBeFocused()
})

test('a call of three on phones', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const { id } = await startChat(nodes)
  const open = async (name: string, more = {}): Promise<Page> => (await phone(browser, `${nodes.urls[name]}&chat=${id}`, name, watch, { ...CALLER, ...more })).page
  const [alice, bob, carol] = [await open('alice'), await open('bob', { colorScheme: 'dark' }), await open('carol', { locale: 'ar' })]

  step('phone calls: nothing touches the call buttons in the bar')
  for (const page of [alice, bob, carol]) {
    await expect(page.locator('.bar-host')).toBeVisible()
    const [host, camera] = [await boxOf(page.locator('.bar-host')), await boxOf(page.locator('.bar button:has(> .icon-camera)'))]
    expect(Math.max(camera.x - host.x - host.width, host.x - camera.x - camera.width)).toBeGreaterThanOrEqual(4)
  }
  await look(alice, 'bar-of-three')

  step('phone calls: three, also right to left')
  await tap(button(alice, 'Start a call'))
  await tap(button(bob, 'Join the call'))
  await tap(carol.locator('.call-banner > .button'))
  await expect(call(bob).getByRole('listitem')).toHaveCount(3)
  await look(bob, 'voice-of-three')
  for (const page of [alice, bob, carol]) await tap(page.locator('.call-buttons > button:has(> .icon-cameraOff)'))
  await seesPictures(alice, 3)
  await expectFilling(call(alice), ['Mute', 'Hang up'])
  await look(alice, 'video-of-three')
  await look(carol, 'right-to-left')
  await tap(button(bob, /^Enlarge .?alice/))
  await look(bob, 'one-enlarged')
  await alice.setViewportSize(SIDEWAYS)
  await expectFilling(call(alice), ['Mute', 'Hang up'])
  await look(alice, 'three-sideways')

  step('phone calls: a wide screen shows the call above the chat')
  for (const [page, name] of [[alice, 'wide'], [bob, 'wide-dark']] as const) {
    await page.setViewportSize(WIDE)
    await expect(composer(page)).toBeVisible()
    await seesPictures(page, 3)
    await look(page, name)
  }
})
