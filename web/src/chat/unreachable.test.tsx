import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { CallView } from '../api/calls'
import type { Chat, ChatFile, Join, Mailbox, Member } from '../api/types'
import { whyEnded } from '../calls/problems'
import { Waits } from '../files/Waits'
import { InviteCard } from '../members/InviteCard'
import { devicePresence } from '../members/presence'
import { absences, missingIn } from '../state/waiting'
import { chat, member } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { JoinProgress } from '../welcome/JoinProgress'
import { preloadParts } from '../ui/later'
import { MailboxOffer } from '../mailbox/MailboxOffer'
import { sentenceOf } from '../status/sentence'

beforeAll(preloadParts)
afterEach(cleanup)

const withBob = (bob: Partial<Member> = {}, more: Partial<Chat> = {}) => chat({ members: [member('alice'), member('bob', { online: false, unreachable: true, ...bob })], ...more })
const offer = (shown: Chat) => <MailboxOffer chat={shown} />
const press = async (name: string) => fireEvent.click(await screen.findByRole('button', { name }))

/** Shows a part in front of a node to which a guest could not connect. Returns the chat's mailbox. */
async function show(part: (shown: Chat) => ReactNode, shown: Chat, { agreed = true, mayChange = true } = {}): Promise<Mailbox> {
  const settings = { dht: true, port_mapping: true, dht_fixed: false, port_mapping_fixed: false, mailboxes: agreed, mailboxes_asked: true }
  const mailbox: Mailbox = { relays: [], may_change: mayChange }
  const api = {
    chat: async () => shown,
    network: async () => ({ unreachable_guest: true }),
    networkSettings: async () => ({ ...settings }),
    changeNetwork: async (change: object) => ({ ...Object.assign(settings, change) }),
    mailbox: async () => ({ ...mailbox }),
    setMailbox: async () => void (settings.mailboxes && mailbox.relays.push({ url: 'wss://one.example', state: 'ready' })),
    invite: async () => ({ link: `link-with-${mailbox.relays.length}-relays`, expires_at: '2030-01-01T00:00:00Z' }),
  }
  const { session } = withApi(api, part(shown), [shown])
  await act(async () => session.store.dispatch({ type: 'network', settings: { ...settings } }))
  return mailbox
}

describe('a member whose network cannot connect', () => {
  it('is not called offline', () => {
    const shown = withBob({ by_mail: true })
    const missing = missingIn(shown, new Map(), shown.me)
    expect([shown.members.map(devicePresence)[1], absences(missing), missing.when])
      .toEqual(['your networks can’t connect', 'bob can’t be reached from this network.', 'when you can connect'])
  })

  it.each<[string, Chat, RegExp]>([
    ['no mailbox', withBob(), /Connect once in another network/u],
    ['a mailbox that he has not heard of', withBob({}, { mailbox: true }), /only once both sides/u],
  ])('gets true advice with %s', (_, shown, advice) => {
    const sentence = sentenceOf('unreachable', shown, new Map())
    expect(sentence).toMatch(/^Your network and bob’s can’t connect\./u)
    expect(sentence).toMatch(advice)
  })

  it('gets a mailbox only after the user has agreed', async () => {
    const mailbox = await show(offer, withBob(), { agreed: false })
    await press('Turn on the mailbox')
    expect(mailbox.relays).toEqual([])
    await press('Yes')
    await screen.findByRole('button', { name: 'Turn on the mailbox' })
    expect(mailbox.relays).toHaveLength(1)
  })

  it('makes the page say who can turn on the mailbox', async () => {
    await show(offer, withBob(), { mayChange: false })
    await screen.findByText('Mailboxes need an admin.')
    expect(screen.queryByRole('button', { name: 'Turn on the mailbox' })).toBeNull()
  })

  it('is why a large file and a call need another network', async () => {
    const file = { here: false, type: 'application/pdf', waits: 'connection', waits_for: { device: 'dev-bob', name: 'bob' } } as ChatFile
    await show(() => <Waits chat="c1" files={[file]} />, withBob())
    screen.getByText(/can connect\. That needs another network/u)
    expect(whyEnded('no_answer', { unreachable: true } as CallView, withBob())[1]).toMatch(/bob’s can’t connect\. Calls and large files need/u)
  })
})

describe('a guest whose network cannot connect', () => {
  it('reads what helps, instead of waiting for the inviter to come online', async () => {
    const problem = { code: 'unreachable', title: 'A member is online, but your networks cannot connect', detail: 'Try another Wi-Fi.' }
    const join: Join = { join: 'j', state: 'connecting', tried: [], waits_for: 'bob', unreachable: true, problem }
    await show(() => <JoinProgress join={join} />, withBob())
    screen.getByText('Try another Wi-Fi.')
  })

  it('gets a new link once the inviter has turned on the mailbox', async () => {
    await show((shown) => <InviteCard chat={shown} />, withBob())
    await screen.findByText('A guest couldn’t connect. Reinvite with a mailbox.')
    await press('Turn on the mailbox')
    expect((await screen.findByLabelText<HTMLInputElement>('Your link')).value).toContain('link-with-1-relays')
  })
})
