import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, describe, expect, it } from 'vitest'
import { ApiError } from '../api/request'
import type { Chat, Mailbox, Message, NetworkSettings } from '../api/types'
import { MessageState } from '../chat/MessageState'
import { InviteCard } from '../members/InviteCard'
import { draw } from '../testing/draw'
import { chat, loaded, member, message, node, roomOf, settled } from '../testing/samples'
import { StatusLine } from '../status/StatusLine'
import { mailedSign } from './signs'

afterEach(() => {
  cleanup()
  localStorage.clear()
})

const alice = member('alice', { role: 'founder' })
const bob = member('bob', { online: false })
const AGREED = { mailboxes: true, mailboxes_asked: true }
const QUESTION = { name: 'Deliver messages while you are offline?' }

/** Shows a part in front of a node whose links name the relays that the chat has at that moment. */
async function show(part: (room: ReturnType<typeof roomOf>) => ReactNode, more: Partial<Chat>, network: Partial<NetworkSettings>, messages: Message[] = [], relayWorks = true) {
  const shown = chat({ members: [alice, bob], ...more })
  const settings: NetworkSettings = { dht: false, port_mapping: false, dht_fixed: false, port_mapping_fixed: false, mailboxes: false, mailboxes_asked: false, ...network }
  const mailbox: Mailbox = { relays: [], may_change: true }
  const api = {
    chat: async () => ({ ...shown, mailbox: mailbox.relays.length > 0 }),
    network: async () => ({}),
    networkSettings: async () => ({ ...settings }),
    changeNetwork: async (change: object) => ({ ...Object.assign(settings, change, { mailboxes_asked: true }) }),
    mailbox: async () => ({ ...mailbox }),
    setMailbox: async () => {
      if (!relayWorks || settings.mailboxes !== true) throw new ApiError({ code: 'unreachable', title: 'No relay works', detail: '' })
      mailbox.relays = [{ url: 'wss://one.example', state: 'ready' }]
    },
    invites: async () => ({ invites: [] }),
    invite: async () => ({ link: `link-with-${mailbox.relays.length}-relays`, expires_at: '2030-01-01T00:00:00Z' }),
  }
  const drawn = draw(<></>, { type: 'opened', node, chats: [shown], asOf: 0, at: 0 }, { type: 'network', settings: { ...settings } }, loaded(...messages))
  Object.defineProperty(drawn.session, 'api', { get: () => api })
  await act(async () => drawn.draw(part(roomOf(drawn.session.store.get()))))
  return { settings, mailbox, store: drawn.session.store, calls: drawn.session.calls, redraw: () => drawn.draw(part(roomOf(drawn.session.store.get()))) }
}

const press = async (name: string) => fireEvent.click(await screen.findByRole('button', { name }))
async function invitation() {
  await screen.findByLabelText('Your link')
  await press('Options')
  return screen.getByLabelText<HTMLTextAreaElement>('Send this to the people you want to invite').value
}

describe('an invite', () => {
  const card = (room: { chat: Chat }) => <InviteCard chat={room.chat} />

  it.each([['Yes', true, 1], ['No', false, 0]])('asks first, and after %s the link works', async (answer, agreed, relays) => {
    const { settings } = await show(card, {}, {})
    await press('Create invite link')
    await press(answer)
    expect(await invitation()).toContain(`link-with-${relays}-relays`)
    expect(settings).toMatchObject({ mailboxes: agreed, mailboxes_asked: true })
  })

  it.each<[string, number, Partial<Chat>, Partial<NetworkSettings>]>([
    ['a new chat, after a yes', 1, { members: [alice] }, AGREED],
    ['a chat with members, after a yes', 0, {}, AGREED],
    ['a new chat, after a no', 0, { members: [alice] }, { mailboxes_asked: true }],
    ['a node that cannot use mailboxes', 0, { members: [alice] }, { mailboxes_fixed: true }],
  ])('asks nothing in %s, and names %i relays', async (_, relays, more, network) => {
    await show(card, more, network)
    await press('Create invite link')
    expect(await invitation()).toContain(`link-with-${relays}-relays`)
  })

  it('comes without a mailbox if no relay works, and says so', async () => {
    const { store } = await show(card, { members: [alice] }, AGREED, [], false)
    await press('Create invite link')
    expect(await invitation()).toContain('while one of us is online')
    expect(store.get().toasts[0]?.detail).toContain('No relay works')
  })
})

describe('the signs', () => {
  const here = { ...settled('alice', 1, 1), held_by: 1, members: 2, only_here: true }
  const [CLOSE, KEEP] = ['Waiting for bob. You can close DeMes.', 'Not sent yet. Keep DeMes open.']
  const MAILED = `Sent to the mailbox. ${CLOSE}`
  const status = { cause: 'mailed', can_close: true } as const // the messages may be ahead of it

  it.each<[string, Message[], number, string, string]>([
    ['no relay has it', [here], 0, KEEP, KEEP],
    ['a relay has it', [{ ...here, mailed: true }], 0, CLOSE, MAILED],
    ['a relay has it before it is settled', [message('alice', 1, { mailed: true, held_by: 1 })], 0, CLOSE, MAILED],
    ['a later one has reached no relay', [{ ...here, mailed: true }, message('alice', 2, { state: 'pending' })], 0, 'Waiting for bob.', KEEP],
    ['a member has said that it is there', [{ ...here, mailed: true }], 1, 'Delivered', ''],
  ])('are true when %s', async (_, messages, held, tick, line) => {
    const signs = (room: ReturnType<typeof roomOf>) => (
      <>
        <MessageState message={messages[0] ?? here} delivery={{ delivered: held, others: 1, read: false }} onOpen={() => undefined} />
        <StatusLine room={room} names={new Map()} />
      </>
    )
    await show(signs, { mailbox: true, status: held === 0 ? status : undefined, members: [alice, { ...bob, held }] }, AGREED, messages)
    expect([screen.getByRole('button').title, screen.getByRole('status').textContent]).toEqual([tick, line])
  })

  it.each([
    [[], 'It may reach bob only when you are online together.'],
    [[member('cy', { online: false })], 'Waiting for cy. You can close DeMes. It may reach bob only when you are online together.'],
  ])('promise nothing for who is not known to read the mailbox (%#)', (more, sign) => {
    expect(mailedSign(chat({ status, members: [alice, { ...bob, no_mailbox: true }, ...more] }))).toBe(sign)
  })

  it('count on a new browser to read the mailbox at its server', () => {
    expect(mailedSign(chat({ status, members: [alice, { ...bob, no_mailbox: true, browser: true, linkable: true }] }))).toBe('Waiting for bob. You can close DeMes.')
  })

  it.each([
    ['posting', 'Not sent yet. Keep DeMes open.'],
    [undefined, MAILED],
  ] as const)('wait until a file is in the mailbox (%s)', async (waits, line) => {
    const files = [{ id: 'f1', name: 'map.pdf', type: 'application/pdf', size: 69, here: true, copies: 1, waits }]
    await show((room) => <StatusLine room={room} names={new Map()} />, { mailbox: true, status }, AGREED, [{ ...here, mailed: true, files }])
    expect(screen.getByRole('status').textContent).toBe(line)
  })

  it.each([
    ['cy', 'Waiting for bob. You can close DeMes.'],
    ['alice', 'What you write may reach nobody.'],
  ])('promise nothing across the removal of %s', (name, sign) => {
    expect(mailedSign(chat({ status, members: [alice, bob, member('cy')], removing: [{ account: `acc-${name}`, name }] }))).toBe(sign)
  })

  it('do not let the user go while the browser persists a message', async () => {
    const { store, redraw } = await show((room) => <StatusLine room={room} names={new Map()} />, { mailbox: true, status }, AGREED, [{ ...here, mailed: true }])
    act(() => store.dispatch({ type: 'persisting', chat: 'c1', change: 1 }))
    redraw()
    expect(screen.getByRole('status').textContent).toBe(KEEP)
  })

  it('do not offer to close DeMes during a call', async () => {
    const { calls, redraw } = await show((room) => <StatusLine room={room} names={new Map()} />, { mailbox: true, status }, AGREED, [{ ...here, mailed: true }])
    expect(screen.getByRole('status').textContent).toBe(MAILED)
    calls.isBusy = () => true
    redraw()
    expect(screen.getByRole('status').textContent).toBe('')
  })
})

describe('an open chat', () => {
  const hint = (room: ReturnType<typeof roomOf>) => <StatusLine room={room} names={new Map()} />

  it('asks a member once if it has a mailbox', async () => {
    const { settings } = await show(hint, { mailbox: true, status: { cause: 'consent', action: 'delivery' } }, {})
    await press('Change delivery…')
    await screen.findByRole('group', QUESTION)
    await press('No')
    await expect.poll(() => settings.mailboxes_asked).toBe(true)
  })

  it.each([['Yes', {}], ['Turn on the mailbox', AGREED]])('offers a mailbox as soon as a message waits, with "%s"', async (button, network) => {
    const { mailbox } = await show(hint, { status: { cause: 'unsent', action: 'delivery' } }, network)
    await press('Change delivery…')
    await press(button)
    await expect.poll(() => mailbox.relays.length).toBe(1)
  })
})
