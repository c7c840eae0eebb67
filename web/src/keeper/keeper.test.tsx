import { execFileSync } from 'node:child_process'
import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Chat, OpenInvite } from '../api/types'
import { draw } from '../testing/draw'
import { publish } from '../testing/published'
import { chat, member, node, who } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import { installDeb, joinInContainer, startKeeper } from './commands'
import { AddKeeper } from './AddKeeper'

afterEach(() => {
  cleanup()
  vi.useRealTimers()
  localStorage.clear()
})

const alice = member('alice', { role: 'founder' })
const bob = member('bob', { online: false })
const box = member('box', { keeper: true, council: false })

describe('the guide to a keeper', () => {
  const expires_at = '2126-01-01T00:00:00Z'
  function show(here: Chat, me = 'dev-alice') {
    const drawn = draw(<></>, { type: 'opened', node, chats: [here], asOf: 0, at: 0 })
    const open: OpenInvite[] = []
    const api = {
      inviteKeeper: async () => {
        open.push({ id: 'k1', by: who('alice'), uses_left: 1, expires_at, history: false, keeper: true, can_cancel: true })
        return { id: 'k1', link: 'demes://join#abc', qr_svg: '', expires_at }
      },
      invites: async () => ({ invites: [...open] }),
      mailbox: async () => ({ relays: [], may_change: false }),
      homeServer: async () => ({}),
      cancelInvite: async () => void open.pop(),
      network: async () => ({ reach: 'everywhere' }),
      networkSettings: async () => ({ dht: true, port_mapping: true }),
    }
    Object.defineProperty(drawn.session, 'api', { get: () => api })
    const redraw = (next: Chat) => drawn.draw(<AddKeeper chat={next} names={displayNames(next.members)} me={me} />)
    redraw(here)
    fireEvent.click(screen.getByRole('button', { name: 'Add your own server' }))
    return { open, redraw, session: drawn.session }
  }
  const create = async () => {
    fireEvent.click(await screen.findByRole('button', { name: 'Create a link for the server', description: /reachable.*Strangers may then see its internet address/ }))
    await screen.findByText('Waiting for the server…')
  }

  it('says who can add a server for browsers', async () => {
    show(chat())
    await screen.findByText(/an admin has to add the server/u)
    expect(screen.queryByLabelText('Setup link')).toBeNull()
  })

  it('takes a member’s setup link while the chat’s server is away, and until the new one is in', async () => {
    const { redraw } = show(chat({ replaceable_origins: ['https://chat.example.org'] }))
    await screen.findByLabelText('Setup link')
    expect(screen.getByRole('dialog').textContent).toMatch(/chat\.example\.org is lost/u)
    redraw(chat())
    expect(screen.getByLabelText('Setup link')).toBeTruthy()
  })

  it('says that the link stays open when it is closed early, and lets the user cancel it', async () => {
    const { open, session } = show(chat())
    expect(open).toEqual([])
    await create()
    fireEvent.click(screen.getByRole('button', { name: 'Close' }))
    const cancel = await screen.findByRole('button', { name: 'Cancel link', description: /^A link for a server is open until/ })
    expect(session.store.get().toasts[0]?.title).toMatch(/^A link for a server is open until/)
    await act(async () => void fireEvent.click(cancel))
    expect([open, screen.queryByText(/is open until/)]).toEqual([[], null])
  })

  it('waits for a new keeper, and says what to check if that is not connected', async () => {
    const old = member('old', { keeper: true, council: false })
    const { open, redraw } = show(chat({ members: [alice, old] }))
    await create()
    open.pop()
    redraw(chat({ members: [alice, bob, old, { ...box, online: false }] }))
    expect((await screen.findByRole('alert')).textContent).toContain('The server has joined.')
    screen.getByText(/port 4001/)
    screen.getByText(/^Anyone who is offline now/)
  })

  it('says when somebody else has cancelled the link', async () => {
    vi.useFakeTimers({ shouldAdvanceTime: true })
    const { open } = show(chat())
    await create()
    open.pop()
    await act(() => vi.advanceTimersByTimeAsync(10_000))
    screen.getByText('The link has expired or was cancelled. Create a new one.')
  })

  it('says that a keeper cannot join while the majority is away', async () => {
    show(chat({ mode: 'provisional', host: null, members: [{ ...alice, council: false }, bob] }))
    await screen.findByText('bob is offline. You can set up the server now, and it joins when they’re back.')
  })

  it('tells who may not invite whom to ask', async () => {
    show(chat({ members: [alice, bob, member('carol', { role: 'admin' })], settings: { ...chat().settings, admins_invite: true } }), 'dev-bob')
    await screen.findByText(/Who can do it: alice and carol\./)
    expect(screen.queryByRole('button', { name: /^Create/ })).toBeNull()
  })
})

describe('a command for a keeper', () => {
  it.skipIf(process.platform === 'win32')('gives the link to the program as one word, whatever it holds', () => {
    const link = 'demes://join#a-_"; echo $(echo x) `echo y` !! \\ \'ü\n'
    for (const command of [startKeeper('debian', link), startKeeper('container', link), joinInContainer(link)]) {
      const printed = execFileSync('sh', ['-c', `sudo() { printf '%s\\n' "$@"; }; docker() { sudo "$@"; }; ${command}`], { encoding: 'utf8' })
      expect(decodeURIComponent(printed.trimEnd().split('\n').at(-1) ?? '')).toBe(link)
    }
  })

  it('downloads only what a release has', () => {
    expect(installDeb('0.1.0')).toBeNull()
    publish('https://github.com/Other/chat')
    expect(startKeeper('container', '')).toContain(' ghcr.io/other/chat serve')
    expect(installDeb('0.1.0')).toContain('/releases/download/v0.1.0/demes_0.1.0_linux_$(dpkg --print-architecture).deb"')
    expect(['0.1.0+dirty', 'development', '0.1.1-0.20261226-abc', '1.0.0"; echo'].map(installDeb)).toEqual([null, null, null, null])
  })
})
