import { describe, expect, it } from 'vitest'
import type { Apart, Chat } from '../api/types'
import { after, chat, live, loaded, member, message, roomOf, settled, who } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import type { Action } from './state'
import { absences, waitingIn } from './waiting'

/** Alice is here, the others are not, and nobody orders the chat. */
const alone = (more: Partial<Chat> = {}) =>
  chat({ mode: 'provisional', host: null, members: [member('alice'), member('bob', { online: false }), member('carol', { online: false })], ...more })

const unsent = (seq: number) => message('alice', seq, { state: 'pending', held_by: 1 })

function waiting(first: Chat, ...actions: Action[]) {
  const room = roomOf(after(first, ...actions))
  return waitingIn(room, displayNames(room.chat.members), 'dev-alice')
}

const words = (first: Chat, ...actions: Action[]) => {
  const told = waiting(first, ...actions)
  return told === null ? null : `${told.away.join('+')}: ${told.words}`
}

describe('what a chat waits for', () => {
  it('is nothing while friends are merely offline', () => {
    expect(words(alone())).toBeNull()
    expect(words(alone(), loaded(settled('bob', 1, 1)))).toBeNull()
  })

  it('is nothing while somebody orders the chat', () => {
    expect(words(chat({ members: alone().members }), loaded(unsent(1)))).toBeNull()
  })

  it.each([
    [true, 'have opened DeMes a few times, in turns'],
    [false, 'are online together'],
  ])('is a majority of the voters for a change of members (by mail: %s)', (inTurns, how) => {
    const room = roomOf(after(alone({ members_changing: true, decides_by_mail: inTurns })))
    expect(waitingIn(room, displayNames(room.chat.members), 'dev-alice', true)?.words).toMatch(new RegExp(`^The change of members takes effect when 2 of bob, carol and you ${how}\\.$`))
  })

  it.each<[Partial<Chat>, string]>([
    [{ joining: [{ account: 'acc-di', name: 'di' }] }, 'di is joining. The change of members'],
    [{ members_changing: true, removing: [{ account: 'acc-carol', name: 'carol' }] }, 'carol is being removed. The change of members'],
    [{ members_changing: true, removing: [{ account: 'acc-alice', name: 'alice' }] }, 'You are being removed from this chat. The change of members'],
  ])('is said truly of members who answer by mail (%#)', (more, start) => {
    const members = [member('alice'), ...['bob', 'carol'].map((name) => member(name, { online: false, by_mail: true }))]
    const room = roomOf(after(alone({ members, ...more }), loaded(message('alice', 1))))
    const told = waitingIn(room, displayNames(members), 'dev-alice', true)
    expect(told && absences(told)).toBe('bob and carol are reached by mailbox.')
    expect(told?.words.slice(0, start.length)).toBe(start)
  })

  it('counts messages that have no place yet', () => {
    expect(words(alone(), loaded(settled('bob', 1, 1), unsent(1)))).toBe('bob+carol: 1 message waits here and goes out when one of them is back.')
    const queued = { key: 'k', text: 'x', at: '', sending: false }
    expect(words(alone(), loaded(unsent(1)), { type: 'queued', chat: 'c1', item: queued })).toBe('bob+carol: 2 messages wait here and go out when one of them is back.')
    expect(words(alone(), loaded(message('alice', 1, { state: 'failed' })))).toBeNull()
  })

  it('says “they” where all are needed', () => {
    const two = [member('alice', { council: false }), member('bob', { online: false })]
    expect(words(alone({ members: two }), loaded(unsent(1), unsent(2)))).toBe('bob: 2 messages wait here and go out when they’re back.')
  })

  it('is nothing if only the order waits, since the user can do nothing about that', () => {
    const members = [...alone().members, member('dora', { council: false })]
    expect(words(alone({ members }), loaded(message('alice', 1)))).toBeNull()
    expect(words(alone({ members }), loaded(unsent(1)))).toBeNull()
    expect(words(alone(), loaded(message('bob', 1)))).toBeNull()
  })

  it('promises nothing at once without keys, or with only a keeper online', () => {
    const here = 'bob+carol: 1 message waits here and goes out when one of them is back.'
    const withDora = (keeper: boolean) => [...alone().members, member('dora', { council: false, keeper })]
    expect(words(alone({ members: withDora(false), keys: { state: 'lost' } }), loaded(unsent(1)))).toBe(here)
    expect(words(alone({ members: withDora(true) }), loaded(unsent(1)))).toBe(here)
  })

  it('is the keys, once the chat could continue', () => {
    expect(waiting(alone({ can_continue: [who('bob')] }))).toBeNull()
    expect(waiting(alone({ can_continue: [who('bob')], keys: { state: 'lost' } }))?.without).toEqual([who('bob')])
  })

  it('gives way to the instruction for members who are apart, until an invite waits', () => {
    const parted = (step: Apart['step']) => alone({ can_continue: [who('bob')], apart: { step, people: [who('zoe')] } })
    const invited: Action = { type: 'invited', chat: 'c1' }
    for (const step of ['moving', 'confirm', 'knocking', 'ask_invite'] as const) expect(words(parted(step), invited, loaded(unsent(1)))).toBeNull()
    expect(words(parted('invite'), loaded(unsent(1)))).toBeNull()
    expect(words(parted('invite'), invited)).toBe('bob: Your invite link will work when they’re back.')
  })

  it('counts people at the door', () => {
    const knocks = [{ device: 'd', name: 'Dan', code: '123456', address: '' }]
    expect(words(alone({ knocks }))).toBe('bob+carol: 1 person can join when one of them is back.')
  })

  it('knows an invite that was made meanwhile, until somebody is back', () => {
    const invited: Action = { type: 'invited', chat: 'c1' }
    expect(words(alone(), invited)).toBe('bob+carol: Your invite link will work when one of them is back.')
    expect(words(alone(), invited, loaded(unsent(1)))).toBe('bob+carol: 1 message waits here and goes out when one of them is back. Your invite link will work when one of them is back.')
    const back = live({ type: 'mode', detail: chat() })
    expect(roomOf(after(alone(), invited, back)).invited).toBe(false)
    expect(roomOf(after(chat(), invited)).invited).toBe(false)
  })

  it('names people once, and their devices where they are here with another', () => {
    const members = [
      member('alice'), member('desk', { name: 'alice', account: 'acc-alice', online: false }),
      member('bob', { online: false }), member('pad', { name: 'bob', account: 'acc-bob', online: false }),
      member('carol', { council: false }), member('phone', { name: 'carol', account: 'acc-carol', online: false }),
    ]
    expect(waiting(alone({ members, members_changing: true }))?.away).toEqual(['your other device', 'bob', 'carol’s other device'])
  })

  it('says “it” for a device', () => {
    const two = [member('alice', { council: false }), member('desk', { account: 'acc-alice', online: false })]
    expect(words(alone({ members: two }), loaded(unsent(1)))).toBe('your other device: 1 message waits here and goes out when it’s back.')
  })

  it('offers to go on without those whom the node names', () => {
    expect(waiting(alone(), loaded(unsent(1)))?.without).toEqual([])
    const told = waiting(alone({ can_continue: [who('bob')] }), loaded(unsent(1)))
    expect(told).toMatchObject({ away: ['bob'], without: [who('bob')] })
  })
})
