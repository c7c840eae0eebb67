import { expect, it } from 'vitest'
import { hasInviteLink, linkOf } from '../text/link'
import { findInvitation, namesOnlyServer } from './invite'

const field = (number: number, content: Buffer) => Buffer.concat([Buffer.of(number * 8 + 2, content.length), content])

/** Returns the content of a link whose maker has these relays. */
function contentWith(others: Buffer[], relays: string[]): string {
  const contact = Buffer.concat([field(1, Buffer.alloc(32, 0xfb)), ...relays.map((relay) => field(6, Buffer.from(relay)))])
  const notAfter = Buffer.of(5 * 8, 0x80, 0xd0, 0xb8, 0xe1, 0x98, 0x33)
  const suite = Buffer.of(6 * 8, 1)
  return Buffer.concat([field(1, Buffer.alloc(32, 1)), field(2, Buffer.alloc(32, 2)), field(3, Buffer.alloc(16, 0xff)), field(4, contact), ...others, notAfter, suite]).toString('base64url')
}

const content = (...relays: string[]) => contentWith([], relays)

const MAILED = content('wss://relay.example')
const LINK = `demes://join#${MAILED}`

it.each([
  ['an address', `#join=${MAILED}`],
  ['an address with a whole link', `#join=${encodeURIComponent(LINK)}`],
  ['an ordinary link', LINK],
  ['a message', `Ana invites you. Open this link to join:\n\nhttps://chat.example/#join=${MAILED}\n`],
  ['a link that a mail program has broken', `https://chat.example/#join=${MAILED.slice(0, 70)}\n${MAILED.slice(70)}`],
  ['a link with words after it', `${LINK} see you there`],
])('finds the invitation in %s', (_, text) => expect(findInvitation(text)).toMatchObject({ link: LINK, problem: null }))

it('says why a browser cannot use a link', () => {
  expect(findInvitation(`#join=${content()}`)?.problem).toBe('no mailbox')
  for (const cut of [0, 1, 60, 150]) expect(findInvitation(`#join=${MAILED.slice(0, cut)}`)?.problem).toBe('damaged')
  expect(findInvitation('#chat=1')).toBeNull()
})

it('lets the messenger take both forms of a link', () => {
  expect([LINK, `https://chat.example/#join=${MAILED}`, 'Saturday #join=hike'].map(hasInviteLink)).toEqual([true, true, false])
  expect([MAILED, LINK, 'localhost:3000'].map(linkOf)).toEqual([LINK, LINK, 'localhost:3000'])
})

const OWN = 'wss://chat.example/demes/mail/AAAAAAAAAAAAAAAAAAAAAA/pass'
const KEEPER = field(4, Buffer.concat([field(1, Buffer.alloc(32, 3)), Buffer.of(5 * 8, 1)]))

it.each([
  [[OWN], true],
  [[OWN, 'wss://relay.example'], false],
  [['wss://relay.example/demes/mail/../..'], false],
  [['wss://relay.example?/demes/mail/a'], false],
  [['wss://relay.example/demes/mail/x'], false],
  [[], false],
])('knows whether %j is only the chat’s own server', (relays, expected) => expect(namesOnlyServer(`demes://join#${contentWith([KEEPER], relays)}`)).toBe(expected))

it('sees no server in a link without a keeper', () => expect(namesOnlyServer(`demes://join#${content(OWN)}`)).toBe(false))
