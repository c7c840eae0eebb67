import { act, cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import type { Apart, Chat, LiveEvent } from '../api/types'
import { MissingDevices } from '../details/MissingDevices'
import { useStore } from '../state/context'
import { missingFrom } from '../state/room'
import { draw } from '../testing/draw'
import { chat, live, node, who } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import { preloadParts } from '../ui/later'
import { ApartLine } from './ApartLine'
import { Banners } from './Banners'

beforeAll(preloadParts)
afterEach(cleanup)

const parted = (step: Apart['step'], people: Apart['people'] = [who('bob'), who('zoe')], more: Partial<Chat> = {}) => chat({ apart: { step, people }, ...more })
const line = () => screen.getByRole('region', { name: 'Another copy of this chat' })

function Lines({ onInvite }: { onInvite: () => void }) {
  const shown = useStore((state) => state.rooms['c1']?.chat)
  return shown === undefined ? null : <><Banners chat={shown} /><ApartLine chat={shown} onInvite={onInvite} /></>
}

function show(first: Chat) {
  const drawn = draw(<></>, { type: 'opened', node, chats: [first], asOf: 0, at: 0 })
  const api = { joinThem: vi.fn(() => Promise.resolve()), continueWithout: vi.fn(() => Promise.resolve({ chat: 'c1' })) }
  Object.defineProperty(drawn.session, 'api', { get: () => api })
  const onInvite = vi.fn()
  drawn.draw(<Lines onInvite={onInvite} />)
  return { ...drawn, api, onInvite }
}

it.each<[Apart['step'], string, string[]]>([
  ['moving', 'This device is joining bob and zoe by itself: there is nothing to do, and nothing is lost.', []],
  ['confirm', 'bob and zoe go on in another copy of this chat.', ['Join them']],
  ['knocking', 'You joined while some members were away, so wait for bob or zoe to let you in.', []],
  ['ask_invite', 'The others go on without this device: ask bob or zoe for a new invite link.', []],
  ['invite', 'bob and zoe are online but don’t know this device, because you joined while they were away.', ['Send them an invite']],
])('%s is one sentence, with at most one button', (step, sentence, buttons) => {
  const { container } = show(parted(step, undefined, { keys: { state: 'lost' }, can_continue: [who('carol')] }))
  expect([...container.querySelectorAll('p')].map((each) => each.textContent)).toEqual([sentence])
  expect(screen.queryAllByRole('button').map((each) => each.textContent)).toEqual(buttons)
})

it('shows the code of a knock', () => {
  show(chat({ apart: { step: 'knocking', people: [who('bob')], code: '482913' } }))
  expect(line().textContent).toContain('wait for bob to let you in (code 482 913).')
})

it('joins them only after the warning', async () => {
  const { api } = show(parted('confirm'))
  fireEvent.click(screen.getByRole('button', { name: 'Join them' }))
  const dialog = await screen.findByRole('dialog', { name: 'Join bob and zoe?' })
  expect(dialog.textContent).toMatch(/Join only if you know these people.*Your messages stay/)
  await waitFor(() => expect(document.activeElement?.textContent).toBe('Not now'))
  expect(api.joinThem).not.toHaveBeenCalled()
  fireEvent.click(within(dialog).getByRole('button', { name: 'Join them' }))
  await waitFor(() => expect(api.joinThem).toHaveBeenCalledWith('c1', ''))
})

it('says what joining them would undo, and whom it would overrule', async () => {
  const person = (name: string) => ({ ...who(name), account: `acc-${name}` })
  const change = { after_position: 0, at: '2027-01-01T00:00:00Z', by: person('alice') }
  const undone: Apart['undone'] = [
    { ...change, id: '7-0', kind: 'role', role: 'member', member: person('bob') },
    { ...change, id: '9-0', kind: 'removed', member: person('<b>eve</b>') },
  ]
  const { api } = show(chat({ apart: { step: 'confirm', question: 'q1', people: [who('bob')], undone, overruled: [who('alice'), who('carol')] } }))
  fireEvent.click(screen.getByRole('button', { name: 'Join them' }))
  const dialog = await screen.findByRole('dialog', { name: 'Join bob?' })
  expect(dialog.textContent).toMatch(/votes in this copy are with alice and carol.*Joining bob may undo these changes/)
  expect(within(dialog).getAllByRole('listitem').map((each) => each.textContent)).toEqual(['alice made bob an ordinary member', 'alice removed <b>eve</b>'])
  fireEvent.click(within(dialog).getByRole('button', { name: 'Join them' }))
  await waitFor(() => expect(api.joinThem).toHaveBeenCalledWith('c1', 'q1'))
})

it('opens the invite', () => {
  const { onInvite } = show(parted('invite', [who('zoe')]))
  fireEvent.click(screen.getByRole('button', { name: 'Send zoe an invite' }))
  expect(onInvite).toHaveBeenCalledTimes(1)
})

it('keeps a stranger’s name text, and apart from a member’s', () => {
  show(parted('confirm', [{ device: '1234-dev', name: 'bob', account: 'acc-bob' }, { device: 'dev-x', name: '<b>{who}\u202E</b>' }]))
  expect(line().querySelector('p')?.textContent).toBe('bob · 1234 and <b>{who}</b> go on in another copy of this chat.')
  expect(line().querySelector('b')).toBeNull()
})

it('gives the advice to ask for an invite once, and hides no other problem', () => {
  show(parted('ask_invite'))
  expect(screen.queryByText(/The others continue/)).toBeNull()
  cleanup()
  show(parted('ask_invite', undefined, { problem: { code: 'storage', title: 'The disk is full', detail: '' } }))
  expect(screen.getByText(/The disk is full/)).toBeTruthy()
})

it('follows the mode event, although the mode stays', async () => {
  const { session } = show(chat())
  act(() => session.store.dispatch(live({ type: 'mode', detail: parted('moving') })))
  await waitFor(() => expect(line().textContent).toContain('is joining'))
  act(() => session.store.dispatch(live({ type: 'mode', detail: chat() })))
  await waitFor(() => expect(screen.queryByRole('region')).toBeNull())
  expect(missingFrom({ type: 'mode', chat: 'c1', seq: 1, run: 'r1' } as LiveEvent)).toBe('chat')
})

it('keeps the way to continue in the details', async () => {
  const both = parted('confirm', undefined, { mode: 'provisional', host: null, can_continue: [who('bob'), who('carol')] })
  const { api, draw: drawAgain } = show(both)
  drawAgain(<MissingDevices chat={both} names={displayNames(both.members)} me="dev-alice" />)
  fireEvent.click(screen.getByRole('button', { name: 'Are their devices gone for good?' }))
  fireEvent.click(await screen.findByRole('button', { name: 'Continue without them' }))
  await waitFor(() => expect(api.continueWithout).toHaveBeenCalledWith('c1', ['dev-bob', 'dev-carol']))
  drawAgain(<MissingDevices chat={chat()} names={new Map()} me="dev-alice" />)
  expect(screen.queryByRole('heading')).toBeNull()
})
