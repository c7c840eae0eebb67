import { expect, it } from 'vitest'
import type { Member } from '../api/types'
import { chat, member } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import { missingIn } from './waiting'

const missing = (members: Member[]) => missingIn(chat({ mode: 'provisional', host: null, members }), displayNames(members), 'dev-alice')

it('names people once, and their devices where they are here with another', () => {
  const members = [
    member('alice'), member('desk', { name: 'alice', account: 'acc-alice', online: false }),
    member('bob', { online: false }), member('pad', { name: 'bob', account: 'acc-bob', online: false }),
    member('carol', { council: false }), member('phone', { name: 'carol', account: 'acc-carol', online: false }),
  ]
  expect(missing(members).away).toEqual(['your other device', 'bob', 'carol’s other device'])
})

it('says “it” for a device', () => {
  expect(missing([member('alice', { council: false }), member('desk', { account: 'acc-alice', online: false })]).when).toBe('when it’s back')
})
