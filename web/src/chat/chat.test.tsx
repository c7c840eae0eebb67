import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import type { Message } from '../api/types'
import { rightsFor } from '../state/rights'
import { draw } from '../testing/draw'
import { chat, member, message, settled, who } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import { preloadParts } from '../ui/later'
import { Banners } from './Banners'
import { ChatBar } from './ChatBar'
import { Composer } from './Composer'
import { MessageRow } from './MessageRow'

const names = displayNames(chat().members)
beforeEach(() => {
  sessionStorage.clear()
  vi.clearAllMocks()
})
beforeAll(preloadParts)
afterEach(cleanup)

describe('the composer', () => {
  const onEditEnd = vi.fn()
  const onEditLast = vi.fn()
  const composer = (more: Parameters<typeof chat>[0], replyTo: Message | null, editing: Message | null) => (
    <Composer chat={chat(more)} names={names} replyTo={replyTo} onReplyEnd={() => undefined} editing={editing} onEditEnd={onEditEnd} onEditLast={onEditLast} />
  )
  const show = (more: Parameters<typeof chat>[0] = {}, replyTo: Message | null = null, editing: Message | null = null) =>
    draw(composer(more, replyTo, editing))
  const field = () => screen.getByRole<HTMLTextAreaElement>('textbox', { name: 'Message' })
  const type = (text: string) => fireEvent.change(field(), { target: { value: text } })

  it('suggests members for text that comes without a key event', () => {
    show()
    type('@b')
    expect(screen.getAllByRole('option').map((option) => option.textContent)).toEqual([expect.stringContaining('bob')])
  })

  it('keeps a text in the field until it is stored, and sends it once', async () => {
    const { session } = show()
    const store = vi.fn()
    const send = vi.spyOn(session, 'send').mockReturnValue(new Promise((resolve) => void store.mockImplementation(resolve)))
    type('hello')
    fireEvent.keyDown(field(), { key: 'Enter' })
    fireEvent.keyDown(field(), { key: 'Enter' })
    expect([field().value, send.mock.calls.length]).toEqual(['hello', 1])
    await act(async () => store())
    expect(field().value).toBe('')
  })

  it('makes room for the next text while one is being stored', () => {
    show()
    type('hello')
    fireEvent.keyDown(field(), { key: 'Enter' })
    fireEvent(field(), new InputEvent('beforeinput'))
    expect(field().value).toBe('')
  })

  it('sends on Enter and is empty again', async () => {
    const { sent } = show()
    type('hello')
    fireEvent.keyDown(field(), { key: 'Enter' })
    expect(sent).toEqual([{ chat: 'c1', text: 'hello', replyTo: undefined }])
    await waitFor(() => expect(field().value).toBe(''))
  })

  it.each([['removes a caption', 1], ['does not empty a message without files', 0]])('%s', (_, count) => {
    const files = Array.from({ length: count }, () => ({ id: 'f1', name: 'duck.jpg', type: 'image/jpeg', size: 1, here: true, copies: 1 }))
    const { session } = show({}, null, { ...message('alice', 1), text: 'a duck', files })
    const edit = vi.spyOn(session, 'edit').mockResolvedValue(false)
    fireEvent.change(screen.getByRole('textbox', { name: 'Edit message' }), { target: { value: ' ' } })
    fireEvent.click(screen.getByRole('button', { name: 'Save' }))
    expect(edit.mock.calls.map(([, text]) => text)).toEqual(files.map(() => ''))
  })

  it('makes a new line on Shift+Enter', () => {
    const { sent } = show()
    type('hello')
    expect(fireEvent.keyDown(field(), { key: 'Enter', shiftKey: true })).toBe(true)
    expect(sent).toEqual([])
  })

  it.each([{ isComposing: true }, { keyCode: 229 }])('leaves Enter to an input method (%o)', (how) => {
    const { sent } = show()
    type('にほん')
    fireEvent.keyDown(field(), { key: 'Enter', ...how })
    expect(sent).toEqual([])
  })

  it('sends without a host', () => {
    const { sent } = show({ host: null, members: [member('alice'), member('bob', { online: false })] })
    expect(field().placeholder).toBe('Message')
    type('anyway')
    fireEvent.keyDown(field(), { key: 'Enter' })
    expect(sent).toHaveLength(1)
  })

  it('keeps a draft for each chat', () => {
    show({ id: 'c1' })
    type('half a thought')
    cleanup()
    show({ id: 'c2' })
    expect(field().value).toBe('')
    cleanup()
    show({ id: 'c1' })
    expect(field().value).toBe('half a thought')
  })

  it('shows what another browser wrote, but not over what is typed here', () => {
    const written = (draft: string) => composer({ desk: { unread: 0, read_position: 0, notify: 'all', draft } }, null, null)
    const { draw: again } = draw(written('from the phone'))
    expect(field().value).toBe('from the phone')
    again(written('from the phone, more'))
    expect(field().value).toBe('from the phone, more')
    type('typed here')
    again(written('late news'))
    expect(field().value).toBe('typed here')
  })

  it('sends nothing empty, and nothing that the node would refuse as too long', () => {
    const { sent } = show()
    for (const text of [' \n ', 'é'.repeat(8_193)]) {
      type(text)
      fireEvent.keyDown(field(), { key: 'Enter' })
    }
    expect(sent).toEqual([])
    expect(screen.getByText('This message is too long. Send it in parts.')).toBeTruthy()
  })

  it('edits the message that was chosen, and keeps the draft for afterwards', async () => {
    const { session, draw: again } = show()
    type('half a thought')
    const edited: [string, string][] = []
    session.edit = (each, text) => Promise.resolve(edited.push([each.id, text]) > 0)
    again(composer({}, null, settled('alice', 7, 3)))
    const changed = screen.getByRole<HTMLTextAreaElement>('textbox', { name: 'Edit message' })
    expect(changed.value).toBe('alice 7')
    fireEvent.change(changed, { target: { value: ' <b>better</b> ' } })
    fireEvent.keyDown(changed, { key: 'Enter' })
    await vi.waitFor(() => expect(onEditEnd).toHaveBeenCalledOnce(), 10_000)
    expect(edited).toEqual([['dev-alice/7', '<b>better</b>']])
    again(composer({}, null, null))
    expect(field().value).toBe('half a thought')
  })

  it('edits the last message on Arrow-Up, but only from an empty field', () => {
    show()
    type('x')
    fireEvent.keyDown(field(), { key: 'ArrowUp' })
    expect(onEditLast).not.toHaveBeenCalled()
    type('')
    fireEvent.keyDown(field(), { key: 'ArrowUp' })
    expect(onEditLast).toHaveBeenCalledOnce()
  })

  it('offers names behind an @ and emoji behind a colon', () => {
    const { sent } = show()
    const put = (text: string) => {
      fireEvent.change(field(), { target: { value: text } })
      field().setSelectionRange(text.length, text.length)
      fireEvent.select(field())
    }
    put('hi @bo')
    expect(screen.getByRole('option').textContent).toContain('bob')
    fireEvent.keyDown(field(), { key: 'Enter' })
    expect(field().value).toBe('hi @bob ')
    put('hi @bob :tad')
    fireEvent.keyDown(field(), { key: 'Tab' })
    expect(field().value).toBe('hi @bob 🎉 ')
    put('a :joy: b')
    fireEvent.keyDown(field(), { key: 'Enter' })
    expect(sent.map((each) => each.text)).toEqual(['a 😂 b'])
  })

  it('keeps the lines of what is pasted, and sends them as one', () => {
    const { sent } = show()
    type('one\n\n  two\nthree')
    fireEvent.keyDown(field(), { key: 'Enter' })
    expect(sent.map((each) => each.text)).toEqual(['one\n\n  two\nthree'])
  })

  it('answers the message that was chosen', () => {
    const { sent } = show({}, settled('bob', 7, 3))
    type('yes')
    fireEvent.keyDown(field(), { key: 'Enter' })
    expect(sent[0]?.replyTo).toBe('dev-bob/7')
  })
})

describe('a message', () => {
  const onAsk = vi.fn()
  const show = (each: Message, quoted: Message | null = null, more = chat()) =>
    draw(
      <MessageRow
        message={each} quoted={quoted} delivered={each.held_by - 1} others={2} read={false} account="acc" names={names} me="dev-alice" mine={each.author.name === 'alice'} first last
        rights={rightsFor(more, 'dev-alice', each)} focused selected={null} onAction={onAsk} onJump={vi.fn()}
      />,
    )

  it('never becomes markup', () => {
    const { container } = show(message('bob', 1, { text: '<img src=x onerror=alert(1)><a href="javascript:x">y</a>' }))
    expect(container.querySelector('img, .text a')).toBeNull()
    expect(container.textContent).toContain('<img src=x onerror=alert(1)>')
  })

  it('shows reactions as buttons that say who, and toggles one\'s own', () => {
    const react = vi.fn(() => Promise.resolve(true))
    const reactions = [
      { emoji: '👍', by: [who('bob'), who('alice')], mine: true }, { emoji: '☃<b>\u202e', by: [{ device: 'dev-x', name: '<i>\u202eeve' }], mine: false },
    ]
    const { session, container } = show({ ...settled('bob', 1, 1), reactions })
    session.react = react
    const thumbs = screen.getByRole('button', { name: '👍 2 by bob and you' })
    expect(thumbs.getAttribute('aria-pressed')).toBe('true')
    fireEvent.click(thumbs)
    expect(react).toHaveBeenLastCalledWith(expect.anything(), '👍', false)
    fireEvent.click(screen.getByRole('button', { name: '☃<b> 1 by <i>eve' }))
    expect(react).toHaveBeenLastCalledWith(expect.anything(), '☃<b>\u202e', true)
    expect(container.querySelector('.reactions b, .reactions i')).toBeNull()
  })

  it.each([
    ['one\'s own', settled('alice', 1, 1), undefined, ['React', 'Reply to alice', 'Message menu']],
    ['a deleted one', { ...settled('alice', 1, 1), deleted: true, text: '' }, undefined, []],
    ['a chat that was left', settled('alice', 1, 1), chat({ phase: 'left' }), ['Message menu']],
  ])('offers what one may do with %s', (_, each, more, tools) => {
    const { container } = show(each, null, more)
    expect([...container.querySelectorAll('.message-tools button')].map((button) => button.getAttribute('aria-label'))).toEqual(tools)
  })

  it('says when it was edited', () => {
    show({ ...settled('bob', 1, 1), edited_at: '2026-11-22T11:00:00Z' })
    expect(screen.getByText('edited').title).toMatch(/^Edited /)
    expect(screen.getByRole('article').getAttribute('aria-label')).toContain(', edited: bob 1')
  })

  it('that was deleted says so quietly', () => {
    show({ ...settled('bob', 1, 1), deleted: true, text: '' })
    expect(screen.getByText('Message deleted')).toBeTruthy()
    expect(screen.queryByRole('alert')).toBeNull()
  })

  it('whose time was over was deleted by nobody', () => {
    show({ ...settled('bob', 1, 1), deleted: true, text: '', expires_at: '2026-01-01T00:00:00Z' })
    expect(screen.getByText('Message disappeared')).toBeTruthy()
  })

  it('whose keys are missing waits, and is no error', () => {
    const { container } = show({ ...settled('bob', 1, 1), text: '', problem: { code: 'no-keys', title: 'T', detail: 'They come.' } })
    expect(screen.getByText('Waiting for this message…')).toBeTruthy()
    expect(screen.queryByRole('alert')).toBeNull()
    expect(container.querySelector('.message-placeholder')?.getAttribute('title')).toBe('They come.')
  })

  it('quotes no text that was deleted', () => {
    show({ ...settled('bob', 2, 2), reply_to: 'dev-bob/1' }, { ...settled('bob', 1, 1), deleted: true, text: '' })
    expect(document.querySelector('.quote-text')?.textContent).toBe('Message deleted')
  })

  it('says how long it stays', () => {
    show({ ...settled('bob', 1, 1), expires_at: new Date(Date.now() + 3_700_000).toISOString() })
    expect(document.querySelector('time')?.title).toContain('Disappears in 1 hour')
  })

  it('opens its links without telling where from', () => {
    const tree = [{ kind: 'paragraph' as const, children: [{ kind: 'link' as const, text: 'https://example.org/x', href: 'https://example.org/x' }] }]
    show(message('bob', 1, { tree }))
    const link = screen.getByRole('link', { name: 'https://example.org/x' })
    expect(link.getAttribute('rel')).toBe('noreferrer noopener')
  })

  it.each([
    [message('alice', 1, { state: 'pending', held_by: 1 }), 'Waiting to send'],
    [message('alice', 1, { state: 'sent', held_by: 1 }), 'Sent'],
    [message('alice', 1, { state: 'sent', held_by: 2 }), 'Delivered to 1 of 2'],
    [{ ...settled('alice', 1, 4), held_by: 2 }, 'Delivered to 1 of 2'],
    [settled('alice', 1, 4), 'Delivered'],
    [message('alice', 1, { state: 'failed' }), 'Not sent'],
  ])('of one\'s own says how far it has come', (each, words) => {
    show(each)
    expect(screen.getByRole('button', { name: words })).toBeTruthy()
  })

  it('shows the marks that the node found as elements, and hostile strings in them as characters', () => {
    const evil = '<img src=x onerror=alert(1)>'
    const tree: Message['tree'] = [
      { kind: 'paragraph', children: [{ kind: 'bold', children: [{ kind: 'text', text: evil }] }, { kind: 'link', text: evil, href: 'javascript:alert(1)' }, { kind: 'mention', text: '@bob' }] },
      { kind: 'list', start: 3, children: [{ kind: 'item', children: [{ kind: 'code', text: evil }] }] },
      { kind: 'code-block', text: evil },
    ]
    const { container } = show(message('bob', 1, { tree }))
    expect(container.querySelector('img, a')).toBeNull()
    expect(container.querySelector('.text strong')?.textContent).toBe(evil)
    expect(container.querySelector('ol')?.start).toBe(3)
    expect(container.querySelector('pre')?.textContent).toBe(evil)
    expect(screen.getByRole('button', { name: 'Copy code' })).toBeTruthy()
  })

  it('that failed says why and can be sent again', () => {
    const problem = { code: 'epoch', title: 'Too old', detail: 'Send it again.' }
    show(message('alice', 1, { state: 'failed', problem }))
    expect(screen.getByRole('alert').textContent).toContain('Too old. Send it again.')
    fireEvent.click(screen.getByRole('button', { name: 'Send again' }))
    expect(onAsk).toHaveBeenCalledWith('resend', expect.anything(), expect.anything())
  })

  it('is one sentence for who listens', () => {
    show(settled('bob', 1, 1))
    expect(screen.getByRole('article').getAttribute('aria-label')).toMatch(/^bob, .+: bob 1$/)
  })
})

describe('the head of the chat', () => {
  const words = (more: Parameters<typeof chat>[0]) => {
    draw(<ChatBar chat={chat(more)} me="dev-alice" names={names} panelOpen={false} onPanel={vi.fn()} onSearch={() => undefined} onInvite={vi.fn()} onDetails={vi.fn()} onDate={vi.fn()} />)
    return document.querySelector('.bar-sub')?.textContent
  }

  it('counts people, not devices', () => expect(words({ members: [...chat().members, member('bob', { device: 'dev-bob2' })] })).toBe('3 of 3 online You host'))
  it('names the other one in a chat of two', () => expect(words({ members: [member('alice'), member('bob', { online: false })] })).toBe('bob is offline You host'))
  it('says when the other one was last online', () => {
    const yesterday = new Date(Date.now() - 86_400_000).toISOString()
    const bob = member('bob', { online: false, last_seen: yesterday })
    expect(words({ members: [member('alice'), bob] })).toMatch(/^bob is offline · last seen yesterday at \d/)
  })
  it('says that messages disappear', () => {
    words({ settings: { admins_invite: false, disappear_after_s: 86_400, copies: 3 } })
    expect(screen.getByText('Messages disappear after 1 day')).toBeTruthy()
  })
})

describe('the banner', () => {
  it('says that lost keys come back', () => {
    draw(<Banners chat={chat({ keys: { state: 'lost', missing: { done: 3, total: 9 } } })} />)
    expect(screen.getByRole('status').textContent).toContain('Reconnecting to this chat')
    expect(screen.getByRole('progressbar').getAttribute('aria-label')).toBe('3 of 9 messages recovered from other members')
  })

  it('is not there when all is well', () => {
    draw(<Banners chat={chat()} />)
    expect(screen.getByRole('status').textContent).toBe('')
  })
})

it('tells members apart whose names look alike', () => {
  const both = [member('alice'), member('аlice'), member('bob')]
  const shown = displayNames(both)
  expect(new Set(shown.values()).size).toBe(3)
})
