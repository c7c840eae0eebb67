import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { Chat, ChatFile, Join, Mailbox, NetworkSettings, Node, Server } from '../api/types'
import { Encryption } from '../details/Encryption'
import { LeftOut } from '../files/LeftOut'
import { fileLimit, MAX_MAILED } from '../files/limit'
import { LARGEST } from '../files/size'
import { WaitLine } from '../files/WaitLine'
import { MailboxPart } from '../mailbox/MailboxPart'
import { MailOffWarning } from '../mailbox/MailOffWarning'
import { Keepers } from '../members/Keepers'
import { Members } from '../members/Members'
import { prepareInvite, usesMailbox } from '../state/mailbox'
import { draw } from '../testing/draw'
import { chat, member, node } from '../testing/samples'
import { NameForm } from '../webapp/Entrance'
import { JoinProgress } from '../welcome/JoinProgress'
import { ServerDropped } from './ServerDropped'
import { ServerQuestion } from './ServerQuestion'
import { ServerSteps } from './ServerSteps'
import { ServerWarning } from './ServerWarning'

afterEach(cleanup)

const SERVER: Server = { keeper: 'dev-kim', origin: 'https://chat.example.org', serves_app: true, in_use: true }
const MAILBOX = { relays: [{ url: 'wss://chat.example.org/demes/mail/tag/secret', state: 'ready' }], may_change: true } as Mailbox
const UNASKED = { mailboxes: false, mailboxes_asked: false } as NetworkSettings
const IN_BROWSER: Node = { ...node, capabilities: [] }
const names = new Map<string, string>()
const alice = member('alice', { role: 'founder' })
const served = (server: Server | undefined, more: Partial<Chat> = {}) => chat({ mailbox: true, own_mailbox: true, members: [alice, member('kim', { keeper: true, server })], ...more })
const press = (name: string) => act(async () => void fireEvent.click(screen.getByRole('button', { name })))

async function show(part: ReactNode, chats: Chat[], api: Partial<Api> = {}, on = node) {
  const drawn = draw(null, { type: 'opened', node: on, chats, asOf: 0, at: 0 }, { type: 'network', settings: UNASKED })
  vi.spyOn(drawn.session, 'api', 'get').mockReturnValue(api as Api)
  vi.spyOn(drawn.session, 'refresh').mockReturnValue()
  await act(async () => drawn.draw(part))
  return drawn
}

it.each([['Use this server', 'on'], ['Not now', 'dismiss']])('warns the admin, and sends the answer %s', async (label, answer) => {
  const answerServer = vi.fn(async () => MAILBOX)
  const { container } = await show(<ServerQuestion chat={chat()} server={SERVER} />, [], { answerServer })
  expect(container.textContent).toMatch(/replaces any public servers.*could take the keys/u)
  await press(label)
  expect(answerServer).toHaveBeenCalledExactlyOnceWith(chat().id, 'dev-kim', answer)
})

it.each([
  ['serves the app', served(SERVER), false],
  ['may serve the app', served(undefined, { web_app: 'https://chat.example.org/' }), false],
  ['is only a mailbox', served({ ...SERVER, serves_app: false }), true],
  ['is no server', served(undefined), true],
])('says only what is true of a keeper that %s', async (_, shown, cannotRead) => {
  const { container } = await show(<><Keepers chat={shown} names={names} me={shown.me} /><Encryption chat={shown} /></>, [shown])
  expect(container.textContent.match(/could take the keys/gu) ?? []).toHaveLength(cannotRead ? 0 : 1)
  expect(container.textContent.includes('can’t read')).toBe(cannotRead)
  expect(container.textContent.includes('Only members can read')).toBe(cannotRead)
})

it.each([['lost', false], ['new', true]])('warns of losing the mailbox only without a replacement: the %s server', async (name, warns) => {
  const keepers = [member('lost', { keeper: true, replaced_by: 'dev-new', online: false }), member('new', { keeper: true, server: SERVER, online: true })]
  const shown = chat({ members: [alice, ...keepers] })
  await show(<Keepers chat={shown} names={new Map(keepers.map((keeper) => [keeper.device, keeper.name]))} me={shown.me} />, [shown])
  await act(async () => void fireEvent.click(screen.getByRole('button', { name: new RegExp(`Remove.*${name}`, 'iu') })))
  expect(document.body.textContent).toContain(warns ? 'mailbox is there' : 'Nothing is lost')
})

it.each([[true], [false]])('tells an installed guest that the server of a link keeps the list of chats: %s', async (hasServer) => {
  const join: Join = { join: 'j', state: 'knocking', tried: [], mailbox: true, own_mailbox: hasServer }
  const { container } = await show(<JoinProgress join={join} />, [])
  expect(container.textContent.includes('keeps your list of chats')).toBe(hasServer)
})

it('asks for a restart of a server without the browser app, and warns of the keys', async () => {
  const { container } = await show(<ServerSteps chat={served({ ...SERVER, serves_app: false })} />, [])
  expect(container.textContent).toMatch(/^Restart the server at chat\.example\.org, with --site.*take the keys/u)
})

it('uses an own mailbox without consent, unless mailboxes are disabled', () => {
  expect(usesMailbox({ network: UNASKED }, served(SERVER))).toBe(true)
  expect(usesMailbox({ network: UNASKED }, chat({ mailbox: true }))).toBe(false)
  expect(usesMailbox({ network: { ...UNASKED, mailboxes_fixed: true } }, served(SERVER))).toBe(false)
})

it('asks about public relays before an invite only if the chat uses them', async () => {
  const { session } = await show(null, [], { networkSettings: async () => UNASKED })
  expect(await prepareInvite(session, served(SERVER))).toBe(true)
  expect(await prepareInvite(session, chat({ mailbox: true }))).toBe(false)
})

it('shows an own mailbox without its secret or the question about public relays', async () => {
  const { container } = await show(<MailboxPart chat={served(SERVER)} />, [], { mailbox: async () => MAILBOX })
  expect(container.textContent).toMatch(/chat\.example\.org.*Stop using this server/u)
  expect(container.innerHTML).not.toMatch(/secret|public/u)
})

it.each([
  ['no chat yet', [], false],
  ['a restored chat', [chat({ problem: { code: 'restored', title: '', detail: '' } })], true],
  ['a restored chat with a server', [served(SERVER, { mailbox: false, own_mailbox: false, problem: { code: 'restored', title: '', detail: '' } })], false],
  ['only an own server', [served(SERVER)], false],
  ['a chat on public relays too', [served(SERVER), chat({ id: 'other', mailbox: true })], true],
])('speaks of public servers only where needed, to a guest with %s', async (_, chats, speaks) => {
  const { container } = await show(<><NameForm starts={false} byServer onSubmit={vi.fn()} /><MailOffWarning /></>, chats, {}, IN_BROWSER)
  expect(container.textContent.includes('public servers')).toBe(speaks)
})

it('leads from the question about an iPhone to the guide with the setup link', async () => {
  const shown = chat({ members: [alice] })
  await show(<ServerSteps chat={shown} />, [shown], { mailbox: async () => ({ relays: [], may_change: true }), invites: async () => ({ invites: [] }), networkSettings: async () => UNASKED })
  await press('Add your own server')
  expect(await screen.findByDisplayValue('demes serve --web chat.example.org --site')).toBeTruthy()
  expect(screen.getByLabelText('Setup link')).toBeTruthy()
})

it.each([true, false])('gives a browser presence and large files if it is linked: %s', async (linked) => {
  const shown = chat({ linked, members: [alice, member('bob')] })
  const { container, session } = await show(<Members chat={shown} names={names} me={shown.me} />, [shown], {}, IN_BROWSER)
  expect(container.textContent.includes('online')).toBe(linked)
  expect(fileLimit(session.store.get(), shown.id)).toBe(linked ? LARGEST : MAX_MAILED)
})

it.each([[true, 'only when you can connect'], [false, 'won’t reach']])('says whether a large file reaches a browser that is linkable: %s', async (linkable, words) => {
  const shown = chat({ members: [alice, member('bob', { browser: true, linkable, mail_limit: 1 })] })
  const { container } = await show(<LeftOut chat={shown.id} size={2} />, [shown])
  expect(container.textContent).toContain(words)
})

it.each([[true, 'through the server'], [false, 'only when you can connect']])('names the way of a large file if the keeper is online: %s', async (online, words) => {
  const shown = chat({ members: [alice, member('bob', { mail_limit: 1 }), member('box', { keeper: true, online })] })
  const { container } = await show(<LeftOut chat={shown.id} size={2} />, [shown])
  expect(container.textContent).toContain(words)
})

it('takes large files while the link to the server is down', async () => {
  const shown = chat({ linked: false, members: [member('alice', { browser: true, linkable: true })] })
  const { session } = await show(null, [shown], {}, IN_BROWSER)
  expect(fileLimit(session.store.get(), shown.id)).toBe(LARGEST)
})

it.each([[['stored'], 1, /^Stored/u], [['stored', 'uploading'], 1, /^Uploading/u], [['uploading', 'full'], 1, /is full/u], [['stored'], 2, /^$/u]])(
  'tells the sender of files that are %j, with %i of 2 copies',
  async (states, copies, words) => {
    const shown = chat({ members: [alice, member('bob')] })
    const files = states.map((server) => ({ here: true, copies, server }) as ChatFile)
    const { container } = await show(<WaitLine chat={shown.id} files={files} />, [shown])
    expect(container.textContent).toMatch(words)
  },
)

it('says that a server has dropped the chat, and that the messages stay', async () => {
  const drawn = await show(<ServerDropped server={{ ...SERVER, dropped: true }} />, [])
  expect(drawn.container.textContent).toMatch(/chat\.example\.org no longer carries this chat.*Your messages stay/u)
  await press('Close')
  expect(drawn.container.textContent).toBe('')
})

it('shows a closed warning again when it gets worse', async () => {
  const drawn = await show(<ServerWarning server={{ ...SERVER, room: 'low', certificate_ends: '2030-05-05T12:00:00Z' }} />, [])
  expect(drawn.container.textContent).toMatch(/is nearly full.*works only until.*2030/u)
  await press('Close')
  expect(drawn.container.textContent).toBe('')
  await act(async () => drawn.draw(<ServerWarning server={{ ...SERVER, room: 'full' }} />))
  expect(drawn.container.textContent).toContain('chat.example.org is full')
})
