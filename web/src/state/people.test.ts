import { expect, it } from 'vitest'
import { chat, member, message } from '../testing/samples'
import { authorOf, isOwn, people } from './people'
import { canRemove, rightsFor } from './rights'

it('lets the user change what they wrote on a device that is gone', () => {
  const now = chat()
  const old = message('revoked', 1, { author: { device: 'revoked', name: 'Me', account: 'mine' }, mine: true })
  expect(authorOf(now, old)).toBe('mine')
  expect(rightsFor(now, now.me, old)).toMatchObject({ edit: true, remove: true })
  expect(isOwn(now, now.me, message('stranger', 1))).toBe(false)
})

it('knows the messages of the user in a chat that they have left', () => {
  const left = chat({ phase: 'left', members: [] })
  expect(isOwn(left, left.me, message('laptop', 1, { mine: true }))).toBe(true)
})

it('takes somebody for asleep only if no device of theirs is awake, and never the user', () => {
  const members = [
    member('alice', { asleep: true }),
    member('bob', { asleep: true }), member('laptop', { account: 'acc-bob', online: false }),
    member('carol', { asleep: true }), member('desktop', { account: 'acc-carol' }),
    member('dmitri', { online: false }),
  ]
  expect(people({ members }, 'dev-alice').map(({ online, asleep }) => [online, asleep])).toEqual([[true, false], [true, true], [true, false], [false, false]])
})

it('lets only a higher role remove a member, as the node does', () => {
  const members = [member('ann', { role: 'founder' }), member('bo', { role: 'admin' }), member('cy', { role: 'admin' }), member('di', { role: 'member' })]
  const removable = (me: string) => members.filter((other) => canRemove(chat({ members }), `dev-${me}`, other)).map(({ name }) => name)
  expect(['ann', 'bo', 'di'].map(removable)).toEqual([['bo', 'cy', 'di'], ['di'], []])
})

it('offers to send a failed message again only to who may post', () => {
  const open = chat()
  const failed = message(open.me, 1, { state: 'failed' })
  const members = open.members.map((one) => ({ ...one, role: 'member' as const }))
  const barred = [{ ...open, members, settings: { ...open.settings, admins_post: true } }, { ...open, successor: 'c2' }]
  expect([open, ...barred].map((one) => rightsFor(one, one.me, failed).resend)).toEqual([true, false, false])
})
