import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Join } from '../api/types'
import { show, withdraw } from '../notifications/notify'
import { NotifyHint, WakingHint } from '../notifications/NotifyHint'
import { chat, member, node } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { JoinProgress } from '../welcome/JoinProgress'
import { Returning } from '../welcome/Returning'
import { WaitingJoins } from '../welcome/WaitingJoins'
import { renewWake } from './wake'
import { WakePart } from './WakePart'

afterEach(() => {
  cleanup()
  vi.unstubAllGlobals()
  localStorage.clear()
  document.head.innerHTML = ''
})

const hint = <NotifyHint>another hint</NotifyHint>
const family = (more: object = {}) => chat({ title: 'Family', members: [member('alice'), member('bob', { browser: true })], ...more })

/** Makes the page the browser app on a phone, where only the service worker shows notifications. */
function onPhone() {
  document.head.innerHTML = '<meta name="demes-webapp" content="{}">'
  const shown = new Map()
  const registration = {
    pushManager: { getSubscription: async () => null, subscribe: async () => ({ toJSON: () => ({ endpoint: 'https://push.example/1', keys: { p256dh: '-_8', auth: 'AQ' } }) }) },
    showNotification: async (title: string, options: NotificationOptions) => void shown.set(options.tag, { title, ...options }),
    getNotifications: async ({ tag }: { tag: string }) => [{ close: () => shown.delete(tag) }],
  }
  vi.stubGlobal('navigator', { userAgent: 'A phone', serviceWorker: { ready: Promise.resolve(registration), getRegistration: async () => registration } })
  vi.stubGlobal('PushManager', Object)
  const browser = { permission: 'default', requestPermission: async () => (browser.permission = 'granted') }
  vi.stubGlobal('Notification', browser)
  return shown
}

it.each([true, false])('shows and withdraws a notification through the service worker (browser app: %s)', async (isWebapp) => {
  const shown = onPhone()
  if (!isWebapp) document.head.innerHTML = ''
  show({ chat: 'c1', title: 'Family', body: 'Come now' }, false, () => undefined)
  await waitFor(() => expect(shown.get('c1')).toMatchObject({ title: 'Family', body: 'Come now', data: { chat: 'c1' } }))
  withdraw(() => true)
  await waitFor(() => expect(shown.size).toBe(0))
})

it('subscribes with one tap, before anybody has written, and then says that nobody sends pushes', async () => {
  onPhone()
  const subscribeToWake = vi.fn(async () => undefined)
  const { session } = withApi({ wake: { get: async () => ({ on: false, key: 'AQID' }), subscribe: subscribeToWake, test: async () => undefined } }, hint, [family()])
  const becomes = (woken: string) => act(() => session.store.dispatch({ type: 'opened', node, chats: [family({ woken })], asOf: 1, at: 0 }))
  fireEvent.click(await screen.findByRole('button', { name: 'Turn on' }))
  await screen.findByText('another hint')
  expect(subscribeToWake).toHaveBeenCalledWith('https://push.example/1', '+/8=', 'AQ==')
  becomes('nobody')
  await screen.findByText(/you get no notifications from .?Family/)
  becomes('server')
  await screen.findByText('another hint')
})

it('asks for a tap if the browser renews a subscription only after one', async () => {
  onPhone()
  await Notification.requestPermission()
  const { pushManager } = await navigator.serviceWorker.ready
  vi.spyOn(pushManager, 'subscribe').mockRejectedValueOnce(new DOMException('', 'NotAllowedError'))
  const api = wakeRoutes(true)
  const { session } = withApi(api, hint, [family()])
  await act(() => renewWake(session.api).catch(() => undefined))
  await screen.findByText(/Notifications have stopped/)
  expect(api.wake.subscribe).not.toHaveBeenCalled()
  fireEvent.click(screen.getByRole('button', { name: 'Turn on' }))
  await screen.findByText('another hint')
  expect(api.wake.subscribe).toHaveBeenCalledOnce()
})

it('takes an answer in a narrow chat for the hint in the list too', async () => {
  onPhone()
  withApi(wakeRoutes(), <>{hint}<WakingHint /></>, [family()])
  await waitFor(() => expect(screen.getAllByRole('button', { name: 'Not now' })).toHaveLength(2))
  fireEvent.click(screen.getAllByRole('button', { name: 'Not now' })[1] as HTMLElement)
  expect(screen.queryByRole('button', { name: 'Not now' })).toBeNull()
})

const waiting: Join = { join: 'j1', chat: 'c2', state: 'connecting', tried: [], notifies: true }

/** The routes of a node that remembers its subscription. */
function wakeRoutes(on = false) {
  const wake = { on, key: 'AQID' }
  return { wake: { get: async () => wake, subscribe: vi.fn(async () => void (wake.on = true)), test: vi.fn(async () => undefined) } }
}

it.each([
  ['its progress', <JoinProgress key="" join={waiting} />],
  ['the waiting joins', <WaitingJoins key="" />],
  ['the returning chats', <Returning key="" />],
])('offers notifications to a device without a chat, in %s', async (_, part) => {
  onPhone()
  const api = wakeRoutes()
  const { session } = withApi(api, part, [])
  act(() => session.store.dispatch({ type: 'joins', joins: [waiting, { ...waiting, join: 'j2' }] }))
  act(() => session.store.dispatch({ type: 'returning', joins: [waiting] }))
  await screen.findByText(/Your browser’s maker sees when/)
  fireEvent.click(screen.getByRole('button', { name: 'Notify me' }))
  await screen.findByText('You will be notified when you’re in.')
  expect(api.wake.subscribe).toHaveBeenCalledOnce()
  expect(api.wake.test).toHaveBeenCalledOnce()
})

it('withdraws the offer in the list when a waiting guest subscribes', async () => {
  onPhone()
  withApi(wakeRoutes(), <>{hint}<JoinProgress join={waiting} /></>, [family()])
  await screen.findByRole('button', { name: 'Turn on' })
  fireEvent.click(await screen.findByRole('button', { name: 'Notify me' }))
  await screen.findByText('another hint')
})

it.each<Partial<Join>>([{ notifies: undefined }, { state: 'refused' }, { state: 'joined' }])('offers nothing for a join with %o', async (more) => {
  onPhone()
  withApi(wakeRoutes(), <><JoinProgress join={{ ...waiting, ...more }} /><JoinProgress join={waiting} /></>, [])
  expect(await screen.findAllByRole('button', { name: 'Notify me' })).toHaveLength(1)
})

it('promises no notification that the browser blocks', async () => {
  onPhone()
  vi.stubGlobal('Notification', { permission: 'denied', requestPermission: async () => 'denied' })
  withApi(wakeRoutes(true), <JoinProgress join={waiting} />, [])
  await screen.findByText(/This browser blocks notifications/)
  fireEvent.click(screen.getByRole('button', { name: 'Notify me' }))
  await screen.findByText(/Notifications aren’t allowed/)
  expect(screen.queryByText(/You will be notified/)).toBeNull()
})

it.each([['iPhone', /only DeMes on the Home Screen/], ['A phone', /has no push notifications/]])('asks a guest without push to look again (%s)', async (userAgent, reason) => {
  vi.stubGlobal('navigator', { userAgent })
  withApi({}, <JoinProgress join={waiting} />, [])
  expect((await screen.findByText(reason)).textContent).toContain('Open DeMes again later')
  expect(screen.queryByRole('button', { name: 'Notify me' })).toBeNull()
})

const served = (lastPush?: object) => {
  const server = member('box', { keeper: true, server: { keeper: 'box', origin: 'https://chat.example', serves_app: true, in_use: true } })
  return chat({ title: 'Family', members: [member('alice'), member('bob'), server], last_push: lastPush as never })
}

it('unticks "Notify me" and says why when the browser has taken the permission back', async () => {
  onPhone()
  withApi(wakeRoutes(true), <>{hint}<WakePart /></>, [family()])
  await waitFor(() => expect(screen.getAllByText('This browser no longer allows notifications from DeMes.')).toHaveLength(2))
  expect(screen.getByRole<HTMLInputElement>('checkbox', { name: 'Notify me' }).checked).toBe(false)
  fireEvent.click(screen.getByRole('button', { name: 'Try again' }))
  await screen.findByText('another hint')
  expect(screen.getByRole<HTMLInputElement>('checkbox', { name: 'Notify me' }).checked).toBe(true)
})

it('sends a test when it is turned on, and shows the service’s answer', async () => {
  onPhone()
  const api = wakeRoutes()
  const { session } = withApi(api, <WakePart />, [served()])
  const answers = (outcome: string, second: number) => act(() => {
    const push = { server: 'box', service: 'push.example', outcome, reason: 'status 403 BadJwtToken', at: `2027-01-01T00:00:0${second}Z` }
    session.store.dispatch({ type: 'opened', node, chats: [served(push)], asOf: second, at: 0 })
  })
  fireEvent.click(await screen.findByRole('checkbox', { name: 'Notify me' }))
  await screen.findByText('Sending a test notification…')
  expect(api.wake.test).toHaveBeenCalledOnce()
  answers('refused', 1)
  await screen.findByText(/push\.example.? refused the last notification: .?status 403 BadJwtToken/)
  answers('accepted', 2)
  await screen.findByText(/push\.example.? accepted the last notification/)
})

it.each([['Show the text', true], ['Name only', false]])('asks once for previews, and says what they cost: %s', async (name, on) => {
  onPhone()
  await Notification.requestPermission()
  const wake = { on: true, key: 'AQID', previews: undefined as string | undefined }
  const setPreviews = vi.fn(async (choice: boolean) => void (wake.previews = choice ? 'on' : 'off'))
  withApi({ wake: { get: async () => wake, setPreviews } }, hint, [served()])
  await screen.findByText(/your phone keeps what it has shown/)
  fireEvent.click(screen.getByRole('button', { name }))
  await screen.findByText('another hint')
  expect(setPreviews).toHaveBeenCalledWith(on)
})
