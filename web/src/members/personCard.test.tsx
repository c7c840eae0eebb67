import { cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import type { Chat } from '../api/types'
import { isGroup, partnerOf } from '../state/partner'
import { pictureOf } from '../state/pictures'
import { draw } from '../testing/draw'
import { after, chat, member, node } from '../testing/samples'
import { preloadParts } from '../ui/later'
import { PersonCards } from './PersonCards'
import { PersonLink } from './PersonLink'

beforeAll(preloadParts)
afterEach(cleanup)

const [alice, bob, carol] = [member('alice', { role: 'founder' }), member('bob'), member('carol')]

/** Opens the card of a person, and returns what it offers. */
function open(of: Chat, name: string, api: object = {}) {
  const { session } = draw(
    <PersonCards chat={of} me={of.me}><PersonLink person={member(name)}>who</PersonLink></PersonCards>,
    { type: 'opened', node: { ...node, device: of.me, account: of.me.replace('dev', 'acc') }, chats: [of], asOf: 0, at: 0 },
  )
  Object.defineProperty(session, 'api', { value: api })
  fireEvent.keyDown(screen.getByRole('button', { name: 'who' }), { key: 'Enter' })
  return within(screen.getByRole('dialog', { name })).getAllByRole('button').slice(1).map((button) => button.textContent.replace(/(Admins can|Nobody can|No admin).*/u, ''))
}

describe('the card of a person', () => {
  it.each([
    ['an admin', chat(), 'bob', ['Message bob', 'Verify safety number', 'Make admin', 'Remove from chat', 'Block bob']],
    ['a member', chat({ me: 'dev-bob' }), 'alice', ['Message alice', 'Verify safety number', 'Start anew without alice', 'Block alice']],
    ['a member whose admin is online', chat({ me: 'dev-bob', members: [alice, bob, carol] }), 'carol', ['Message carol', 'Verify safety number', 'Block carol']],
    [
      'a member whose admin is away', chat({ me: 'dev-bob', members: [{ ...alice, online: false }, bob, carol] }), 'carol',
      ['Message carol', 'Verify safety number', 'Start anew without carol', 'Block carol'],
    ],
    ['a chat of two', chat({ untitled: true, members: [alice, bob] }), 'bob', ['Verify safety number', 'Block bob']],
    ['who has blocked them', chat({ me: 'dev-bob', members: [{ ...alice, blocked: true }, bob] }), 'alice', ['Verify safety number', 'Start anew without alice', 'Unblock alice']],
    ['somebody who has left', chat(), 'dora', ['Block dora']],
    ['oneself', chat(), 'alice', ['Choose a picture', 'Note to self']],
  ])('offers what is possible: %s', (_, of, name, actions) => expect(open(of, name)).toEqual(actions))

  it.each([
    [true, /wait for the phone of .*alice.* until it and the phone of .*bob/u],
    [false, /still wait for the device of .*alice/u],
  ])('says whose device joins wait for after a hand-over (to a phone: %s)', (linkable, hint) => {
    open(chat({ members: [{ ...alice, council: true, linkable: true }, { ...bob, role: 'admin', council: false, linkable }, { ...carol, council: false }] }), 'bob')
    fireEvent.click(screen.getByRole('button', { name: 'Hand the group over to bob' }))
    expect(screen.getByText(hint)).toBeTruthy()
  })

  it('asks before it removes', async () => {
    const removeMember = vi.fn(() => Promise.resolve())
    open(chat(), 'bob', { removeMember })
    fireEvent.click(screen.getByRole('button', { name: 'Remove from chat' }))
    expect(removeMember).not.toHaveBeenCalled()
    fireEvent.click(screen.getByRole('button', { name: 'Remove' }))
    await waitFor(() => expect(screen.queryByRole('dialog')).toBeNull())
    expect(removeMember).toHaveBeenCalledWith('c1', 'dev-bob', {})
  })

  it('lists the devices', () => {
    open(chat({ members: [alice, bob, member('bob', { device: 'dev-pad', online: false })] }), 'bob')
    expect(screen.getByText('2 devices').parentElement?.textContent).toMatch(/dev-bobonline.*dev-padoffline/)
  })
})

it('tells a chat of two from a group', () => {
  const kind = (more: Partial<Chat>) => (isGroup(chat(more)) ? 'group' : partnerOf(chat(more))?.name)
  expect(kind({ members: [alice, bob] })).toBe('group')
  expect(kind({ untitled: true })).toBe('group')
  expect(kind({ untitled: true, members: [alice, bob, member('bob', { device: 'dev-pad' }), member('box', { keeper: true })] })).toBe('bob')
  expect(kind({ untitled: true, members: [alice], invited: [bob] })).toBe('bob')
  expect(kind({ untitled: true, members: [alice] })).toBeUndefined()
  expect(kind({ notes: true, members: [alice] })).toBeUndefined()
})

it('shows no picture of who is blocked, or of a request', () => {
  const pictures = (more: Partial<Chat>, blocked = false) => {
    const state = after(chat({ picture: 'hill', members: [alice, { ...bob, picture: 'face', blocked }], ...more }))
    return [pictureOf(state, 'c1'), pictureOf(state, 'acc-bob')]
  }
  expect(pictures({})).toEqual(['hill', 'face'])
  expect(pictures({}, true)).toEqual(['hill', undefined])
  expect(pictures({ request: bob })).toEqual([undefined, undefined])
})
