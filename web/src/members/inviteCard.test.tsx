import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { ApiError } from '../api/request'
import type { Chat } from '../api/types'
import { FirstInvite } from '../chat/FirstInvite'
import { chat, member } from '../testing/samples'
import { withApi } from '../testing/withApi'

afterEach(cleanup)

const MAX_WORDS = 35
const WEB_LINK = 'https://chat.example/#join=abc'
const AGREED = { mailboxes: true, mailboxes_asked: true }

/** Counts the words that are not folded away. A link counts as one. */
function countWords(element: Node): number {
  if (element instanceof HTMLElement && element.hidden) return 0
  if (element instanceof HTMLInputElement) return 1
  if (element instanceof Text) return element.data.split(/\s+/u).filter((word) => word !== '').length
  return [...element.childNodes].reduce((sum, child) => sum + countWords(child), 0)
}

interface Scene {
  link?: string
  more?: Partial<Chat>
  settings?: object
  network?: object
  mayChange?: boolean
}

/** Shows the card to a user who knows people outside the chat. */
async function show({ link = 'demes://join#abc', more, settings: chosen, network = {}, mayChange = true }: Scene) {
  const shown = chat(more)
  const settings = { dht: true, port_mapping: true, dht_fixed: false, port_mapping_fixed: false, mailboxes: false, mailboxes_asked: false, ...chosen }
  const invite = { link, expires_at: '2030-01-01T00:00:00Z', only_here: true }
  const api = {
    network: async () => network,
    networkSettings: async () => settings,
    changeNetwork: async (change: object) => ({ ...settings, ...change, mailboxes_asked: true }),
    mailbox: async () => ({ relays: [], may_change: mayChange }),
    invite: vi.fn(async () => invite),
    addPeople: vi.fn(async () => undefined),
    changeChat: vi.fn(async () => undefined),
    invites: async () => ({ invites: [{ id: 'all', history: true, past: true }, { id: 'none', history: false }] }),
    cancelInvite: vi.fn(async () => undefined),
    inviteAgain: async () => invite,
    lastingLink: () => Promise.reject(new ApiError({ code: 'unknown-invite', title: '', detail: '' })),
    inviteLasting: vi.fn(async () => invite),
  }
  const { session, container, draw } = withApi(api, <FirstInvite chat={shown} />, [shown, chat({ id: 'c2', members: [member('alice'), member('dora')] })])
  await act(async () => session.store.dispatch({ type: 'network', settings }))
  return { api, container, draw }
}

const press = (name: string, role = 'button') => act(async () => void fireEvent.click(screen.getByRole(role, { name })))

it.each<[string, Scene, string[]]>([
  ['with the question', {}, ['Create invite link', 'No']],
  ['with a mailbox', { more: { mailbox: true }, settings: AGREED }, ['Create invite link']],
  ['in one network', { settings: AGREED, network: { reach: 'near', search: 'off' } }, ['Create invite link']],
  ['for browsers', { link: WEB_LINK, more: { mailbox: true, members: [member('alice')] }, settings: AGREED }, ['Create invite link']],
  ['for browsers, without a mailbox', { link: WEB_LINK }, ['Create invite link', 'No', 'Turn on the mailbox']],
  ['after a guest could not connect', { link: WEB_LINK, network: { unreachable_guest: true }, mayChange: false }, ['Create invite link']],
])('has at most 35 words and one main button %s', async (_, scene, steps) => {
  const { container } = await show(scene)
  for (const step of [...steps, null]) {
    expect(countWords(container), container.textContent).toBeLessThanOrEqual(MAX_WORDS)
    expect(container.querySelectorAll('.button-primary')).toHaveLength(1)
    // oxlint-disable-next-line no-await-in-loop
    if (step !== null) await press(step)
  }
})

it('asks about mailboxes before the lasting link too', async () => {
  const { api } = await show({})
  await press('Options')
  await press('Lasting link for a poster')
  await press('Create lasting link')
  expect(api.inviteLasting).not.toHaveBeenCalled()
  await press('No')
  expect(api.inviteLasting.mock.calls).toEqual([['c1', true, false]])
})

const HISTORY = 'New members see earlier messages'
const withHistory = { settings: { ...chat().settings, history: true } }

it('keeps its link when the setting changes, which counts at the join', async () => {
  const { api, draw } = await show({ settings: AGREED })
  expect(screen.getByRole<HTMLInputElement>('checkbox', { name: HISTORY }).checked).toBe(false)
  await press('Create invite link')
  await press(HISTORY, 'checkbox')
  expect(api.changeChat.mock.calls).toEqual([['c1', { settings: { history: true } }]])
  draw(<FirstInvite chat={chat(withHistory)} />)
  expect(screen.queryByLabelText('Your link')).not.toBeNull()
  expect(api.invite.mock.calls).toEqual([['c1']])
})

it('unchecks the box if the setting cannot be changed', async () => {
  const { api } = await show({})
  api.changeChat.mockRejectedValueOnce(new Error('no'))
  await press(HISTORY, 'checkbox')
  expect(screen.getByRole<HTMLInputElement>('checkbox', { name: HISTORY }).checked).toBe(false)
})

it('tells a member the setting, without a switch', async () => {
  await show({ more: { ...withHistory, me: 'dev-bob' } })
  expect(screen.getByText(HISTORY)).toBeTruthy()
  expect(screen.queryByRole('checkbox')).toBeNull()
})

it('follows a change of the address of the browser app', async () => {
  const { api, draw } = await show({ settings: AGREED })
  await press('Create invite link')
  await press('Options')
  expect(screen.getByText('A friend has an iPhone?')).toBeTruthy()
  api.inviteAgain = async () => ({ link: WEB_LINK, expires_at: '2030-01-01T00:00:00Z', only_here: true })
  await act(async () => draw(<FirstInvite chat={chat({ web_app: 'https://chat.example/' })} />))
  expect(screen.getByLabelText<HTMLInputElement>('Your link').value).toBe(WEB_LINK)
  expect(api.invite).toHaveBeenCalledTimes(1)
  expect(screen.queryByText('A friend has an iPhone?')).toBeNull()
})
