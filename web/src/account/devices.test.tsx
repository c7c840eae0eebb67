import { cleanup, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ApiError } from '../api/request'
import type { Devices, Invite, OwnDevice, PendingDevice } from '../api/types'
import { UserMenu } from '../shell/UserMenu'
import type { Session } from '../state/session'
import type { Action } from '../state/state'
import { draw } from '../testing/draw'
import { live, node } from '../testing/samples'
import { type Adding, notAdding, stepOf } from './adding'

afterEach(cleanup)

const NOW = Date.parse('2026-11-22T10:00:00Z')
const mine: OwnDevice = { device: 'dev-alice', this: true, online: true, added_at: '2026-11-01T10:00:00Z', chats: 2 }
const second: OwnDevice = { device: 'dev-second-one', online: false, added_at: '2026-11-02T10:00:00Z', last_seen: '2026-11-20T08:00:00Z', chats: 1 }
const pending: PendingDevice = { device: 'dev-second-one', label: 'laptop', address: '10.0.0.2', code: '012345' }
const link: Invite = { link: 'demes://device#abc', qr_svg: '<svg/>', expires_at: new Date(Date.now() + 600_000).toISOString() }
const only: Devices = { can_add: true, devices: [mine] }

describe('adding a device', () => {
  const step = (adding: Partial<Adding>, devices: Partial<Devices> = {}, now = NOW) => stepOf({ ...notAdding, ...adding }, { ...only, ...devices }, now).kind
  const good = { ...link, expires_at: '2026-11-22T10:10:00Z' }

  it('creates a link, which expires', () => {
    expect(step({})).toBe('making')
    expect(step({ link: good })).toBe('link')
    expect(step({ link: good }, {}, NOW + 600_000)).toBe('expired')
  })

  it('shows the code, also for a link from another tab', () => {
    expect(step({ link: good }, { pending })).toBe('asks')
    expect(step({}, { pending })).toBe('asks')
    expect(step({ link: good, declined: true }, { pending })).toBe('asks')
    expect(step({ link: good, declined: true })).toBe('declined')
  })

  it('shows the progress of the device', () => {
    const confirmed = { confirmed: pending }
    expect(step(confirmed, { pending })).toBe('joining')
    expect(step(confirmed, { devices: [mine, second] })).toBe('joining')
    expect(step(confirmed, { devices: [mine, { ...second, chats: 2 }] })).toBe('added')
    expect(step(confirmed, { devices: [{ ...mine, chats: 0 }] })).toBe('added')
    expect(step(confirmed, { pending: { ...pending, device: 'dev-third' } })).toBe('asks')
  })
})

const opened: Action[] = [
  { type: 'opened', node, chats: [], asOf: 0, at: 0 },
  { type: 'connection', to: 'open', at: 0 },
]

/** The corner of the page in which the account is, over a node with these devices. */
async function show(devices: Devices, more: object = {}) {
  const api = {
    account: () => Promise.resolve({ account: 'acc', device: 'dev-alice', device_number: 1, has_words: devices.can_add, words_saved: true }),
    lock: () => Promise.resolve({ locked: false, has_passphrase: false, key: 'key-file' }),
    backups: () => Promise.resolve({}),
    devices: vi.fn(() => Promise.resolve(devices)), ...more,
  }
  const drawn = draw(<></>)
  Object.defineProperty(drawn.session, 'api', { get: () => api })
  opened.forEach(drawn.session.store.dispatch)
  drawn.draw(<UserMenu onOpen={() => undefined} />)
  await waitFor(() => expect(api.devices).toHaveBeenCalled())
  return { api, session: drawn.session as Session }
}

async function openAccount() {
  fireEvent.click(await screen.findByRole('button', { name: /your profile and settings/ }))
  fireEvent.click(await screen.findByRole('menuitem', { name: 'Settings' }))
  const group = await screen.findByRole('button', { name: /^Devices/ })
  fireEvent.click(group)
  return within(await screen.findByRole('region', { name: 'Your devices' }))
}

describe('your devices', () => {
  it('are listed; another one is revoked after a question', async () => {
    const revokeDevice = vi.fn(() => Promise.resolve({ ...only, devices: [mine, { ...second, revoked: true }] }))
    await show({ ...only, devices: [mine, second] }, { revokeDevice })
    const part = await openAccount()
    expect(part.getAllByRole('listitem').map((item) => item.textContent)).toEqual([
      expect.stringContaining('This deviceonline · in 2 chats'),
      expect.stringMatching(/^Device dev-secolast seen .*2026.* · in 1 chat/),
    ])
    fireEvent.click(part.getByRole('button', { name: 'Remove Device dev-seco' }))
    const question = within(await screen.findByRole('dialog', { name: 'Remove Device dev-seco?' }))
    expect(question.getByText(/anyone who can unlock it can still act as you/)).toBeTruthy()
    expect(revokeDevice).not.toHaveBeenCalled()
    fireEvent.click(question.getByRole('button', { name: 'Remove' }))
    await waitFor(() => expect(revokeDevice).toHaveBeenCalledWith('dev-second-one'))
    expect(await part.findByText(/being removed/)).toBeTruthy()
  })

  it('have names, which can be changed', async () => {
    const renameDevice = vi.fn((_: string, name: string) => Promise.resolve({ ...only, devices: [mine, { ...second, name }] }))
    await show({ ...only, devices: [mine, { ...second, name: 'vm' }] }, { renameDevice })
    const part = await openAccount()
    fireEvent.click(part.getByRole('button', { name: 'Rename vm' }))
    const form = within(await screen.findByRole('dialog', { name: 'Rename vm' }))
    fireEvent.change(form.getByLabelText('Name of the device'), { target: { value: ' tower ' } })
    fireEvent.click(form.getByRole('button', { name: 'Save' }))
    expect(await part.findByRole('button', { name: 'Remove tower' })).toBeTruthy()
    expect(renameDevice).toHaveBeenCalledWith('dev-second-one', 'tower')
  })

  it('cannot be changed on a device that was removed', async () => {
    await show({ can_add: false, devices: [{ ...mine, revoked: true }, second] })
    const part = await openAccount()
    expect(part.getByText(/This device was removed from your account/)).toBeTruthy()
    expect(part.queryAllByRole('button')).toEqual([])
  })

  it('from before the 24 words were used are pointed out', async () => {
    const restored = { account: 'acc', device: 'dev-alice', device_number: NOW / 1000, has_words: true, words_saved: true, recovered: true }
    await show({ ...only, devices: [second, { ...mine, added_at: new Date(NOW).toISOString() }] }, { account: () => Promise.resolve(restored) })
    fireEvent.click(await screen.findByRole('button', { name: 'Show devices' }))
    expect(await screen.findByRole('button', { name: 'Remove Device dev-seco' })).toBeTruthy()
  })

  it('from before the 24 words come before the offer of notifications, and are told apart', async () => {
    vi.stubGlobal('Notification', { permission: 'default' })
    onTestFinished(() => void vi.unstubAllGlobals())
    const restored = { account: 'acc', device: 'dev-alice', device_number: NOW / 1000, has_words: true, words_saved: true, recovered: true }
    const devices = [{ ...second, name: 'Browser' }, { ...mine, name: 'Browser', added_at: new Date(NOW).toISOString() }]
    await show({ ...only, devices }, { account: () => Promise.resolve(restored) })
    fireEvent.click(await screen.findByRole('button', { name: 'Show devices' }))
    fireEvent.click(await screen.findByRole('button', { name: 'Remove Browser' }))
    expect(await screen.findByText(/^Device dev-seco · added on/u)).toBeTruthy()
  })

  it('say why none can be added here', async () => {
    await show({ can_add: false, devices: [mine] })
    const part = await openAccount()
    expect(part.getByText(/use the device that has your 24 words/)).toBeTruthy()
    expect(part.queryByRole('button', { name: 'Add a device' })).toBeNull()
  })

  it('are added by a link, which stays the same while it is good', async () => {
    const fresh = { ...link, expires_at: new Date(Date.now() + 600_000).toISOString() }
    const addDevice = vi.fn(() => Promise.resolve(fresh))
    await show(only, { addDevice })
    const part = await openAccount()
    fireEvent.click(part.getByRole('button', { name: 'Add a device' }))
    const command = await screen.findByLabelText<HTMLTextAreaElement>(/^On the new device/)
    expect(command.value).toBe('demes://device#abc')
    expect(screen.getByRole('timer').textContent).toMatch(/^(10:00|9:5\d)$/)
    fireEvent.keyDown(command, { key: 'Escape' })
    await waitFor(() => expect(screen.queryByRole('timer')).toBeNull())
    fireEvent.click(part.getByRole('button', { name: 'Add a device' }))
    await screen.findByRole('timer')
    expect(addDevice).toHaveBeenCalledTimes(1)
  })

  it('are added by a QR code of that link', async () => {
    const qr = vi.fn(() => Promise.resolve('<svg/>'))
    await show(only, { addDevice: () => Promise.resolve(link), qr })
    fireEvent.click((await openAccount()).getByRole('button', { name: 'Add a device' }))
    fireEvent.click(await screen.findByRole('button', { name: 'Show QR code' }))
    await screen.findByRole('img', { name: 'The link as a QR code' })
    expect(qr).toHaveBeenCalledWith('demes://device#abc')
  })
})

describe('a device that asks', () => {
  const asking = async (more: object = {}) => {
    const devices = vi.fn(() => Promise.resolve<Devices>(only))
    const drawn = await show(only, { devices, ...more })
    devices.mockImplementation(() => Promise.resolve({ ...only, pending }))
    drawn.session.store.dispatch(live({ type: 'device', detail: pending }))
    fireEvent.click(await screen.findByRole('button', { name: 'Compare codes' }))
    const group = await screen.findByRole('group', { name: 'laptop wants to use your account, with code 0 1 2 3 4 5' })
    expect(group.textContent).toContain('012 345')
    return { ...drawn, group, devices }
  }

  it('has the focus on its code, and is confirmed', async () => {
    const confirmDevice = vi.fn(() => Promise.resolve({ ...only, devices: [mine, second] }))
    const { group } = await asking({ confirmDevice })
    await waitFor(() => expect(document.activeElement).toBe(group))
    fireEvent.click(screen.getByRole('button', { name: 'They match' }))
    expect(await screen.findByText(/is being added to your chats/)).toBeTruthy()
    expect(screen.getByText(/Added to 1 of 2 chats/)).toBeTruthy()
  })

  it('is confirmed by the code that was compared, also if another one asks by then', async () => {
    const confirmDevice = vi.fn(() => Promise.reject(new ApiError({ code: 'refused', title: 'No new device shows this code', detail: '' })))
    const { devices } = await asking({ confirmDevice })
    devices.mockImplementation(() => Promise.resolve({ ...only, pending: { ...pending, device: 'dev-other', label: 'phone', code: '999999' } }))
    fireEvent.click(screen.getByRole('button', { name: 'They match' }))
    await screen.findByText(/No new device shows this code/)
    expect(confirmDevice.mock.calls).toEqual([[pending.code]])
  })

  it('is declined by a new link, which replaces the old one', async () => {
    const { devices, api } = await asking({ addDevice: vi.fn(() => Promise.resolve(link)) })
    devices.mockImplementation(() => Promise.resolve(only))
    fireEvent.click(screen.getByRole('button', { name: 'Decline' }))
    expect(await screen.findByText(/was declined/)).toBeTruthy()
    expect((api as unknown as { addDevice: unknown }).addDevice).toHaveBeenCalledTimes(1)
    fireEvent.click(screen.getByRole('button', { name: 'New link' }))
    expect(await screen.findByRole('timer')).toBeTruthy()
  })
})

describe('a move', () => {
  const moving: Devices = { ...only, pending: { ...pending, address: 'relay', move: true } }

  it.each(['Move to a new phone', 'Compare codes'])('resumes its waiting request by “%s”', async (button) => {
    const beginMove = vi.fn(() => Promise.resolve(link))
    await show(moving, { beginMove })
    fireEvent.click((await openAccount()).getByRole('button', { name: button }))
    const dialog = within(await screen.findByRole('dialog', { name: 'Move to a new phone' }))
    expect((await dialog.findByRole('group')).textContent).toMatch(/012 345$/)
    expect(beginMove).not.toHaveBeenCalled()
  })

  it('says that a decline has replaced the code', async () => {
    const { api } = await show(moving, { beginMove: () => Promise.resolve(link), cancelMove: () => Promise.resolve(only) })
    fireEvent.click(await screen.findByRole('button', { name: 'Compare codes' }))
    const dialog = within(await screen.findByRole('dialog', { name: 'Move to a new phone' }))
    const decline = await dialog.findByRole('button', { name: 'Decline' })
    api.devices.mockImplementation(() => Promise.resolve(only))
    fireEvent.click(decline)
    await dialog.findByText(/was declined/)
    await dialog.findByText(/^This code is new/)
  })

  it('is listed until it is finished', async () => {
    await show({ ...only, move: { device: second.device, linked: true, has_words: true } })
    const part = await openAccount()
    part.getByText('Your move to a new phone isn’t finished.')
    fireEvent.click(part.getByRole('button', { name: 'Continue' }))
    await screen.findByRole('button', { name: 'Finish, and remove this device' })
  })

  it('shows the new phone whom it waits for, and how many files', async () => {
    const waits = [{ chat: 'a', title: 'Family', for: 'files' as const, files: 75 }, { chat: 'b', title: 'Ben', for: 'members' as const, people: ['Ben'] }]
    await show({ ...only, incoming_move: { device: mine.device, linked: true, has_words: true, waits } })
    const dialog = within(await screen.findByRole('dialog', { name: 'Move to this phone' }))
    expect(dialog.getByRole('status').textContent).toBe('Keep DeMes open on both devices.')
    expect(dialog.getAllByRole('listitem').map((item) => item.textContent)).toEqual(['Family: files left to copy: 75', 'Ben: waits until one of these opens DeMes: Ben'])
  })
})
