import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Api } from '../api/client'
import { ApiError, unreachable } from '../api/request'
import type { LiveListener } from '../api/transport'
import type { Chat, Desktop, LiveEvent, Node } from '../api/types'
import { App } from '../shell/App'
import { Connection } from '../state/connection'
import { draw } from '../testing/draw'
import { chat, node } from '../testing/samples'

vi.mock('../state/signIn', () => ({ signIn: () => Promise.resolve(`token ${running.start}`), staySignedIn: (token: string) => Promise.resolve(token) }))

const fresh = () => ({
  start: 1, up: true, locked: false, node: node as Node, chats: [] as Chat[], joins: [] as unknown[], notified: [] as unknown[],
  desktop: { autostart: 'off', autostart_asked: true, background: true } as Desktop, socket: null as LiveListener | null,
})
/** The node that the page talks to. */
let running = fresh()

function answer(call: string, body: { name: string; autostart: boolean }): unknown {
  switch (call) {
    case 'GET /node': return running.node
    case 'PATCH /node': return (running.node = { ...node, name: body.name })
    case 'GET /previews': return { previews: [] }
    case 'GET /chats': return { chats: running.chats, returning: [] }
    case 'GET /desktop': return running.desktop
    case 'PUT /desktop': return (running.desktop = { autostart: body.autostart ? 'on' : 'off', autostart_asked: true })
    case 'POST /notifications/offers': return { chosen: running.notified.push(body) === 0 }
    case 'POST /joins': return running.joins.push(body)
    case 'POST /unlock': return (running.locked = false)
    case 'POST /shutdown': return (running.up = false)
    default: throw new ApiError(unreachable())
  }
}

async function open(state: Partial<typeof running>, fragment = '') {
  running = { ...fresh(), ...state }
  vi.stubGlobal('fetch', async (url: string, { method, headers, body }: { method: string; headers: Record<string, string>; body?: string }) => {
    const path = url.replace('/api/v1', '')
    if (!running.up) throw new Error('refused')
    if (headers['Authorization'] !== `Bearer token ${running.start}`) return new Response('{}', { status: 401 })
    if (running.locked && !['/desktop', '/unlock', '/shutdown'].includes(path)) return new Response('{}', { status: 423 })
    return Response.json(answer(`${method} ${path}`, JSON.parse(body ?? '{}') as never))
  })
  vi.spyOn(Api.prototype, 'live').mockImplementation((_from, listener) => {
    running.socket = listener
    setTimeout(running.up && !running.locked ? listener.opened : listener.closed)
    return () => undefined
  })
  const drawn = draw(<App />)
  await drawn.session.open(`#token=token 1${fragment}`)
  // A session never ends, and this one would go on asking the node of the next test.
  onTestFinished(() => {
    vi.spyOn(Connection.prototype, 'retryNow').mockImplementationOnce(Connection.prototype.close)
    drawn.session.retryNow()
  })
  return drawn
}

const SOON = { timeout: 20_000 }
vi.setConfig({ testTimeout: 60_000 })
const press = async (name: string) => fireEvent.click(await screen.findByRole('button', { name }, SOON))
const heading = (name: string) => screen.findByRole('heading', { name, level: 1 }, SOON)
const send = (event: object) => running.socket?.event({ seq: 1, run: 'r1', ...event } as LiveEvent)
const two = [chat(), chat({ id: 'c2', title: 'Chess', desk: { unread: 3, read_position: 0, notify: 'all' }, position: 3 })]

afterEach(() => {
  cleanup()
  vi.restoreAllMocks()
  sessionStorage.clear()
  localStorage.clear()
})

describe('the first start', () => {
  it('asks for a name although the system knows one, also before an invite link', async () => {
    await open({ node: { ...node, name: 'root', name_guessed: true } }, '&join=demes://join%23abc')
    expect((await screen.findByLabelText<HTMLInputElement>('What’s your name?', {}, SOON)).value).toBe('root')
    expect(screen.queryByLabelText('Invite link')).toBeNull()
    await press('Continue')
    expect((await screen.findByLabelText<HTMLInputElement>('Invite link', {}, SOON)).value).toBe('demes://join#abc')
    expect([running.node.name_guessed, running.joins]).toEqual([undefined, []])
  })

  it.each([['No, thanks', 'off', []], ['Turn on', 'on', two]] as const)('offers once to start with the computer: %s', async (button, autostart, chats) => {
    await open({ desktop: { autostart: 'off', autostart_asked: false }, chats: [...chats] })
    await press(button)
    await waitFor(() => expect(screen.queryByText('Start DeMes with your computer?')).toBeNull(), SOON)
    expect(running.desktop).toEqual({ autostart, autostart_asked: true })
    if (chats.length > 0) {
      fireEvent.click(screen.getByRole('button', { name: /your profile/ }))
      fireEvent.click(await screen.findByRole('menuitem', { name: 'Settings' }, SOON))
      await press('General')
    }
    fireEvent.click(await screen.findByRole('checkbox', { name: 'Start with the computer' }, SOON))
    await waitFor(() => expect(running.desktop.autostart).not.toBe(autostart), SOON)
  })

  it('offers nothing on a server', async () => {
    await open({ desktop: { autostart: 'unavailable', autostart_asked: false } })
    await press('Quit DeMes')
    expect(document.body.textContent).not.toMatch(/with (your|the) computer|its icon/)
    expect(document.body.textContent).toContain('on the computer where it runs')
  })
})

describe('a page whose node quits', () => {
  it('says so, also while the node still answers, and comes back with its next start', async () => {
    const { session } = await open({ chats: two }, '&chat=c1')
    await heading('Hike')
    await waitFor(() => expect(document.title).toMatch(/^\(3\) .*Hike/), SOON)
    send({ type: 'quit' })
    await heading('DeMes has quit')
    await session.refetch()
    await waitFor(() => expect([document.title, screen.queryByText(/Hike|responding/)]).toEqual(['DeMes', null]), SOON)
    screen.getByText(/open DeMes with its icon/)
    running.start += 1
    running.socket?.closed()
    await heading('Hike')
  })

  it('can end a locked node, and asks for the passphrase when it is back', async () => {
    await open({ locked: true })
    await press('Quit DeMes')
    await press('Quit')
    await heading('DeMes has quit')
    expect(running.up).toBe(false)
    Object.assign(running, { up: true, start: 2 })
    await heading('DeMes is locked')
  })

  it('notices it while it is locked, without an event', async () => {
    await open({ locked: true })
    await heading('DeMes is locked')
    running.up = false
    await heading('DeMes has quit')
    running.up = true // it was only a request that got lost
    await heading('DeMes is locked')
  })

  it('warns behind a proxy, and stays if the node was not reached', async () => {
    vi.spyOn(location, 'hostname', 'get').mockReturnValue('chat.example.org')
    await open({ desktop: { autostart: 'off', autostart_asked: false } })
    await press('Quit DeMes')
    expect((await screen.findByRole('dialog', { name: 'Quit DeMes on chat.example.org?' })).textContent).toContain('You can’t start it again from this page.')
    expect(screen.queryByText('Start DeMes with your computer?')).toBeNull()
    running.up = false
    await press('Quit')
    await screen.findByText('DeMes isn’t responding', {}, SOON)
    expect(screen.queryByText('DeMes has quit')).toBeNull()
  })
})

describe('the desktop', () => {
  it('opens the chat of the address after unlocking', async () => {
    await open({ locked: true, chats: two }, '&chat=c2')
    fireEvent.change(await screen.findByLabelText('Passphrase', {}, SOON), { target: { value: 'open sesame' } })
    await press('Unlock')
    await heading('Chess')
  })

  it('shows a chat or an invite link in an open page, and joins nothing by itself', async () => {
    const { session } = await open({ chats: two }, '&chat=constructor')
    await heading('Choose a chat')
    send({ type: 'show', chat: 'c2' })
    await heading('Chess')
    send({ type: 'show', chat: 'gone' })
    send({ type: 'show', link: 'demes://join#one' })
    await screen.findByDisplayValue('demes://join#one', {}, SOON)
    send({ type: 'show', link: 'demes://join#two' })
    await screen.findByDisplayValue('demes://join#two', {}, SOON)
    expect([session.store.get().selected, running.joins]).toEqual(['c2', []])
  })

  it('notifies where the browser may not', async () => {
    vi.spyOn(document, 'hasFocus').mockReturnValue(false)
    await open({ chats: two })
    await heading('Choose a chat')
    send({ type: 'notify', chat: 'c2', detail: { title: 'Chess', from: 'bob', text: 'check', message: 'dev-bob/1' } })
    await waitFor(() => expect(running.notified).toEqual([{ chat: 'c2', run: 'r1', seq: 1, can: 'unable' }]), SOON)
  })
})
