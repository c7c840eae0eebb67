import { cleanup, screen } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { Chat, Message } from '../api/types'
import { MessageState } from '../chat/MessageState'
import { ChatListItem } from '../shell/ChatListItem'
import { sentenceOf } from '../status/sentence'
import { StatusLine } from '../status/StatusLine'
import { after, chat, member, message, roomOf, settled } from '../testing/samples'
import { withApi } from '../testing/withApi'

afterEach(cleanup)

const CLOSE = 'Waiting for di to open DeMes. You can close DeMes.'
const COME_BACK = 'Waiting for di to open DeMes. You can close it now, but have to open it again after that.'

/** A private chat with a server, to which di is invited. */
const inviting = (comeBack: boolean, more: Partial<Chat> = {}) => chat({
  members: [member('alice'), member('box', { keeper: true, held: 1 })], untitled: true, mailbox: true, own_mailbox: true,
  invited: [{ account: 'acc-di', name: 'di' }], invited_by_mail: true, status: { cause: 'invited', come_back: comeBack, can_close: !comeBack }, ...more,
})

it.each<[boolean, Partial<Chat>, string]>([
  [false, {}, CLOSE],
  [false, { woken: 'server' }, CLOSE],
  [true, {}, COME_BACK],
  [true, { members: [member('alice')] }, COME_BACK],
  [true, { woken: 'nobody' }, COME_BACK],
  [true, { woken: 'server' }, `${COME_BACK} A notification will tell you when.`],
])('says who has to open DeMes (come back: %s, %j)', (comeBack, more, sign) => {
  expect(sentenceOf('invited', inviting(comeBack, more), new Map())).toBe(sign)
})

it.each<[string, Message, string]>([
  ['is in the mailbox', message('alice', 2, { mailed: true }), COME_BACK],
  ['the server holds', settled('alice', 1, 1), COME_BACK],
  ['has not left', { ...settled('alice', 2, 2), only_here: true }, 'Waiting to send'],
])('marks a message that %s', (_, own, name) => {
  withApi({}, <MessageState message={own} delivery={{ delivered: 0, others: 0, read: false }} onOpen={() => undefined} />, [inviting(true)])
  expect(screen.getByRole('button').title).toBe(name)
})

it.each([true, false])('lists the chat as not sent only if the user has to come back (%s)', (comeBack) => {
  const { container } = withApi({}, <ChatListItem room={roomOf(after(inviting(comeBack)))} selected={false} />, [inviting(comeBack)])
  expect(container.textContent.includes('Not sent')).toBe(comeBack)
})

const photo = { key: 'k', text: '', files: 1, at: '2026-01-01T00:00:00Z', sending: true }
const problem = { code: 'bad-input', title: 'Not sent', detail: '' }

it.each([
  [false, [], CLOSE],
  [false, [photo], 'Not sent yet. Keep DeMes open.'],
  [true, [photo], 'Not sent yet. Keep DeMes open.'],
  [false, [{ ...photo, problem }], 'Waiting for di to open DeMes.'],
])('lets the user go only if the page’s queue is empty (%#)', (comeBack, outbox, line) => {
  withApi({}, <StatusLine room={{ ...roomOf(after(inviting(comeBack))), outbox }} names={new Map()} />, [inviting(comeBack)])
  expect(screen.getByRole('status').textContent).toBe(line)
})
