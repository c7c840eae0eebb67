import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { Chat } from '../api/types'
import { Panel } from '../members/Panel'
import { draw } from '../testing/draw'
import { chat, member } from '../testing/samples'
import { displayNames } from '../text/namesakes'

afterEach(cleanup)

const api = {
  changeChat: vi.fn(() => Promise.resolve()), setRole: vi.fn(() => Promise.resolve()), removeMember: vi.fn(() => Promise.resolve()),
  setDesk: vi.fn(() => Promise.resolve()), mailbox: () => Promise.resolve({ relays: [], may_change: true }),
  invites: () => Promise.resolve({ invites: [] }),
}

const press = (name: string | RegExp) => fireEvent.click(screen.getByRole('button', { name }))

function showPanel(of: Chat, me = 'dev-alice') {
  vi.clearAllMocks()
  const drawn = draw(<></>)
  Object.defineProperty(drawn.session, 'api', { value: api as unknown as Api })
  drawn.draw(<Panel chat={of} names={displayNames(of.members)} me={me} />)
}

function show(of: Chat, me = 'dev-alice') {
  showPanel(of, me)
  for (const row of [/^Disappearing messages/, 'Chat settings', 'Advanced']) press(row)
}

describe('the details of a chat', () => {
  it('begin with media, muting and the settings, end with the members, and have no form', () => {
    showPanel(chat())
    expect(screen.getAllByRole('button').filter((button) => button.closest('li') === null).slice(-7).map((button) => button.textContent.trim())).toEqual(['Media, files and links', 'Mute this chat', 'Disappearing messages Off', 'Chat settings', 'Delivery When online together', 'Advanced', 'Add people'])
    expect(document.querySelector('input, select, textarea')).toBeNull()
    expect(document.body.textContent).not.toMatch(/keeper|always-on/i)
    expect(screen.getByText('founder').closest('li')?.textContent).toContain('alice')
    press('Mute this chat')
    press('Mute until I turn it back on')
    expect(api.setDesk).toHaveBeenCalledWith('c1', expect.objectContaining({ notify: 'none' }))
  })

  it('change the title', () => {
    showPanel(chat())
    press('Edit group')
    const title = screen.getByRole<HTMLInputElement>('textbox', { name: 'Chat name' })
    fireEvent.change(title, { target: { value: ' Ridge <b> ' } })
    fireEvent.click(screen.getByRole('button', { name: 'Save' }))
    expect(api.changeChat).toHaveBeenCalledWith('c1', { title: 'Ridge <b>' })
  })

  it('change the rules', () => {
    show(chat())
    fireEvent.change(screen.getByRole('combobox', { name: 'Disappearing messages' }), { target: { value: '86400' } })
    expect(api.changeChat).toHaveBeenLastCalledWith('c1', { settings: { disappear_after_s: 86_400 } })
    fireEvent.click(screen.getByRole('checkbox', { name: 'Only admins can invite people' }))
    expect(api.changeChat).toHaveBeenLastCalledWith('c1', { settings: { disappear_after_s: 86_400, admins_invite: true } })
  })

  it('take a time of one\'s own', () => {
    show(chat())
    fireEvent.change(screen.getByRole('combobox', { name: 'Disappearing messages' }), { target: { value: 'custom' } })
    expect(api.changeChat).not.toHaveBeenCalled()
    fireEvent.change(screen.getByRole('spinbutton', { name: 'Number' }), { target: { value: '3' } })
    fireEvent.change(screen.getByRole('combobox', { name: 'Unit' }), { target: { value: '86400' } })
    fireEvent.click(screen.getByRole('button', { name: 'Set' }))
    expect(api.changeChat).toHaveBeenLastCalledWith('c1', { settings: { disappear_after_s: 259_200 } })
    fireEvent.change(screen.getByLabelText('Copies of large files'), { target: { value: '5' } })
    expect(api.changeChat).toHaveBeenLastCalledWith('c1', { settings: { disappear_after_s: 259_200, copies: 5 } })
  })

  it('show a member the rules, and nothing to change them with', () => {
    show(chat({ settings: { admins_invite: true, disappear_after_s: 3_600, copies: 4 } }), 'dev-bob')
    expect(screen.queryByRole('textbox')).toBeNull()
    expect(screen.queryByRole('checkbox')).toBeNull()
    expect(screen.getByText('After 1 hour')).toBeTruthy()
  })

  it('say nothing of admins or invites in a chat of two', () => {
    show(chat({ untitled: true, may_set_timer: true, title: 'alice', me: 'dev-bob', members: [member('alice', { role: 'founder' }), member('bob')] }), 'dev-bob')
    expect(document.body.textContent).not.toMatch(/founder|admin|invite|Edit group|Add people/iu)
    expect(screen.getByRole('combobox', { name: 'Disappearing messages' })).toBeTruthy()
  })

  it('show the encryption and a code in groups of five', () => {
    show(chat({ post_quantum: true, epoch_code: '123450000011111222223333344444' }))
    expect(screen.getByRole('heading', { name: 'End-to-end encrypted' })).toBeTruthy()
    expect(screen.queryByText(/quantum/)).toBeNull()
    fireEvent.click(screen.getByRole('button', { name: 'Details' }))
    expect(screen.getByRole('group', { name: 'Encryption code' }).textContent?.trim()).toBe('12345 00000 11111 22222 33333 44444')
    expect(screen.getByText(/protected against future quantum computers/)).toBeTruthy()
  })
})
