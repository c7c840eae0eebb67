import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { ChatFile, Invite, Node } from '../api/types'
import { LeftOutDialog } from '../calls/LeftOutDialog'
import { AddMenu } from '../chat/AddMenu'
import { ChatBar } from '../chat/ChatBar'
import { Composer } from '../chat/Composer'
import { StatusLine } from '../status/StatusLine'
import { ChatSettings } from '../details/ChatSettings'
import { attach, takeAttached } from '../files/uploads'
import { WaitLine } from '../files/WaitLine'
import { InviteCard } from '../members/InviteCard'
import { inviteSentences } from '../members/inviteWords'
import { Members } from '../members/Members'
import { draw } from '../testing/draw'
import { after, chat, member, node, roomOf } from '../testing/samples'
import { invitation, shortInvitation } from '../text/invitation'

afterEach(cleanup)

const nothing = () => undefined
const IN_BROWSER: Node = { ...node, capabilities: ['calls'] }
const names = new Map([['dev-alice', 'alice'], ['dev-bob', 'bob']])
const withBob = (more: object) => chat({ members: [member('alice', { role: 'founder' }), member('bob', { online: false, ...more })] })
const show = (on: Node, shown: ReturnType<typeof chat>, part: ReactNode) => draw(part, { type: 'opened', node: on, chats: [shown], asOf: 0, at: 0 })

const people = (shown: ReturnType<typeof chat>) => (
  <>
    <ChatBar chat={shown} me="dev-alice" names={names} panelOpen={false} onPanel={nothing} onInvite={nothing} onSearch={nothing} onDetails={nothing} onDate={nothing} />
    <Members chat={shown} me="dev-alice" names={names} />
  </>
)

it('calls nobody offline on a node without connections', () => {
  const shown = withBob({})
  const { container } = show(IN_BROWSER, shown, people(shown))
  expect(container.textContent).toContain('2 members')
  expect(container.textContent).not.toMatch(/offline|online|Not connected/u)
})

it('says what a browser needs for a call', () => {
  const shown = withBob({})
  const { session } = show(IN_BROWSER, shown, <>{people(shown)}<LeftOutDialog chat={shown} /></>)
  expect(screen.getByRole('dialog').textContent).toContain('Calls with a browser need the chat’s own server.')
  session.calls.ask(shown.id)
  expect([session.calls.own, session.calls.warning?.chat]).toEqual([null, shown.id])
})

const SENT_PHOTO: ChatFile = { id: 'f', name: 'lake.jpg', type: 'image/jpeg', size: 9e6, here: true, copies: 1, waits: 'connection', reduced: { id: 'r', size: 9, here: true } }

it.each<[string, Node, boolean, ChatFile]>([
  ['Sent as a smaller copy', node, true, SENT_PHOTO],
  ['Sent as a smaller copy. The original follows when you can connect', node, false, SENT_PHOTO],
  ['Arrives by mailbox', IN_BROWSER, false, { ...SENT_PHOTO, here: false, waits: 'mailbox', reduced: undefined }],
])('promises a connection only between installed members: %s', (words, on, browser, file) => {
  expect(show(on, withBob({ browser }), <WaitLine chat="c1" files={[file]} />).container.textContent).toBe(words)
})

it.each([[true, /has no smaller copy\. It reaches .?bob/u], [false, /^Too large for the mailbox/u]])('tells the sender that one of two photos has no copy', (named, words) => {
  const shown = withBob({ mail_limit: 2e6 })
  const other = { ...SENT_PHOTO, id: 'g', reduced: undefined, lacked_by: named ? shown.members.map(({ device }) => device) : undefined }
  expect(show(node, shown, <WaitLine chat="c1" files={[SENT_PHOTO, other]} />).container.textContent).toMatch(words)
})

it('tells an installed member who uses a browser, and does not call them offline', () => {
  const shown = withBob({ browser: true })
  const { container } = show(node, shown, people(shown))
  expect(screen.getByRole('button', { name: /bob.*uses a browser/u })).toBeDefined()
  expect(container.textContent).not.toContain('offline')
})

it('leaves mini apps and sending later out of the menu', async () => {
  show(IN_BROWSER, chat(), <AddMenu chat={chat()} text="" onAttached={nothing} onScheduled={nothing} onPlace={nothing} />)
  fireEvent.click(screen.getByRole('button', { name: 'Add a file or poll' }))
  expect((await screen.findAllByRole('menuitem')).map((item) => item.textContent)).toEqual(['Attach files', 'New poll or list', 'Place'])
})

it('refuses a file that is too large for mail, and names the limit', () => {
  const { container } = show(IN_BROWSER, chat(), <Composer chat={chat()} names={names} replyTo={null} editing={null} onReplyEnd={nothing} onEditEnd={nothing} onEditLast={nothing} />)
  const send = () => screen.getByRole<HTMLButtonElement>('button', { name: 'Send' })
  act(() => attach('c1', [new File([new Uint8Array(2 * 1024 ** 2)], 'ticket.pdf', { type: 'application/pdf' })]))
  expect(send().disabled).toBe(false)
  act(() => attach('c1', [new File([new Uint8Array(2 * 1024 ** 2 + 1)], 'atlas.pdf', { type: 'application/pdf' })]))
  expect(send().disabled).toBe(true)
  expect(container.textContent).toMatch(/a file can have up to .?2\.1 MB/u)
  act(() => void takeAttached('c1'))
})

it('names a member in a browser before a file is sent that would not reach them', async () => {
  const shown = withBob({ browser: true, mail_limit: 300_000 })
  show(node, shown, <Composer chat={shown} names={names} replyTo={null} editing={null} onReplyEnd={nothing} onEditEnd={nothing} onEditLast={nothing} />)
  act(() => attach('c1', [new File([new Uint8Array(300_000)], 'ticket.pdf'), new File([new Uint8Array(300_001)], 'atlas.pdf')]))
  await screen.findByText(/It won’t reach .?bob.? in a browser/u)
  fireEvent.click(screen.getByRole('button', { name: /^Remove .?atlas/u }))
  expect(screen.queryByText(/Too large/u)).toBeNull()
  act(() => void takeAttached('c1'))
})

it('leads to the remedy while a change of members waits for the only voter', async () => {
  const members = [member('alice', { council: false }), member('bob', { online: false, by_mail: true })]
  const shown = chat({ mode: 'provisional', host: null, members, status: { cause: 'change', action: 'continue' } })
  show(IN_BROWSER, shown, <StatusLine room={roomOf(after(shown))} names={names} />)
  fireEvent.click(await screen.findByRole('button', { name: 'Is that device gone for good?' }))
  expect(await screen.findByRole('dialog', { name: 'Continue without bob?' })).toBeDefined()
})

it('offers the original only of a photo that fits', () => {
  show(IN_BROWSER, chat(), <Composer chat={chat()} names={names} replyTo={null} editing={null} onReplyEnd={nothing} onEditEnd={nothing} onEditLast={nothing} />)
  act(() => attach('c1', [new File([new Uint8Array(2 * 1024 ** 2 + 1)], 'large.heic')]))
  expect(screen.queryByLabelText(/^Send the original/u)).toBeNull()
  act(() => attach('c1', [new File([new Uint8Array(1)], 'small.heic')]))
  expect(screen.getByLabelText('Send the original')).toBeDefined()
  act(() => void takeAttached('c1'))
})

it.each([true, false])('has no setting for large files, editable: %s', (canEdit) => {
  const { container } = show(IN_BROWSER, chat(), <ChatSettings chat={chat()} canEdit={canEdit} />)
  act(() => screen.getByRole('button', { name: 'Chat settings' }).click())
  expect(container.textContent).toContain('Disappearing messages')
  expect(container.textContent).not.toContain('large files')
})

it.each([[false, 'while you keep DeMes open'], [true, 'They are told who']])('promises a guest by the inviter alone unless another device votes: %s', (council, words) => {
  const invite = { link: 'https://chat.example/#join=abc', expires_at: '2030-01-01T00:00:00Z' } as Invite
  expect(inviteSentences({ chat: withBob({ council }), invite, network: null, byMail: true, canConnect: true, asksStrangers: true }).join(' ')).toContain(words)
})

it('does not ask the inviter to stay in a chat with a server', () => {
  const invite = { link: 'https://chat.example/#join=abc', expires_at: '2030-01-01T00:00:00Z' } as Invite
  const served = withBob({ council: false, keeper: true, server: { in_use: true } })
  expect(inviteSentences({ chat: served, invite, network: null, byMail: true, canConnect: true, asksStrangers: true }).join(' ')).not.toContain('keep DeMes open')
})

it('shows no link that nobody could use', async () => {
  const { session, container, draw: redraw } = show(IN_BROWSER, chat(), null)
  const failing = new Proxy({}, { get: () => () => Promise.reject(new Error('no relay')) })
  vi.spyOn(session, 'api', 'get').mockReturnValue(failing as Api)
  vi.spyOn(session, 'invite').mockResolvedValue({ link: 'https://chat.example/#join=abc', expires_at: '2030-01-01T00:00:00Z' } as Invite)
  redraw(<InviteCard chat={chat()} />)
  fireEvent.click(screen.getByRole('button', { name: 'Create invite link' }))
  await screen.findByText('Guests in a browser need the mailbox.')
  expect(container.textContent).not.toContain('Copy invite')
})

it('invites with the link alone if a browser can join by it', () => {
  const link = 'https://chat.example/#join=abc'
  expect(invitation('Ana', 'Hike', link, true).split('\n').slice(1)).toEqual(['', link])
  expect(shortInvitation(link, true)).toBe(link)
  expect(invitation('Ana', 'Hike', link, false)).toContain('Install it')
})
