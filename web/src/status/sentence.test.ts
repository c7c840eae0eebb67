import { expect, it } from 'vitest'
import type { Chat } from '../api/types'
import { chat, member } from '../testing/samples'
import { sentenceOf, type Status } from './sentence'

const away = (name: string, more = {}) => member(name, { online: false, ...more })
const members = [member('alice'), away('bob'), away('cy')]
const di = [{ account: 'acc-di', name: 'di' }]

it.each<[Status['cause'], Partial<Chat>, string]>([
  ['unsent', {}, 'online together with bob or cy.'],
  ['unsent', { members: [...members, away('box', { keeper: true })] }, 'the server can’t be reached'],
  ['unsent', { status: { cause: 'unsent', expires: true } }, 'If it disappears before that, nobody gets it.'],
  ['mailed', { own_mailbox: true, status: { cause: 'mailed', can_close: true } }, 'Sent to the server. Waiting for bob and cy. You can close DeMes.'],
  ['files_tomorrow', {}, 'A file goes out tomorrow'],
  ['awaits_member', {}, 'when another member has opened DeMes'],
  ['change', { joining: di }, 'di is joining. Waiting for bob and cy. The change of members takes effect when one of them is back.'],
  ['change', { mailbox: true, removing: di }, 'di is being removed. The change of members takes effect when 2 of bob, cy and you are online together.'],
  ['change', { mailbox: true, decides_by_mail: true }, 'have opened DeMes a few times, in turns.'],
  ['knocks', { knocks: [{ device: 'd', name: 'Dan', code: '123456', address: '' }, { device: 'e', name: 'Ed', code: '', address: '', by_link: true }] }, '1 person can join when one of them is back.'],
  ['invite', {}, 'Your invite link will work when one of them is back.'],
  [
    'incompatible', { members: [...members, away('di', { incompatible: true, release: 'older' }), away('ed', { incompatible: true, release: 'newer' })] },
    'di has to update DeMes. ed uses a newer DeMes: update yours. Messages may wait until then.',
  ],
])('words %s (%#)', (cause, more, words) => {
  expect(sentenceOf(cause, chat({ mode: 'provisional', host: null, members, ...more }), new Map())).toContain(words)
})

it('waits for the other person of a private chat by name', () => {
  const pair = chat({ untitled: true, status: { cause: 'stored', can_close: true }, members: [member('alice'), member('bob')] })
  expect(sentenceOf('stored', pair, new Map())).toBe('Sent to the server. Waiting for bob. You can close DeMes.')
})
