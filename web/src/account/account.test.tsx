import { cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { ApiError } from '../api/request'
import type { Account, Lock, Safety as SafetyNumber } from '../api/types'
import { Members } from '../members/Members'
import { PassphraseScreen } from '../shell/PassphraseScreen'
import { draw } from '../testing/draw'
import { chat, member, node } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import { preloadParts } from '../ui/later'
import { SettingsDialog } from '../settings/SettingsDialog'
import type { Session } from '../state/session'

beforeAll(preloadParts)
afterEach(cleanup)

const open: Lock = { locked: false, has_passphrase: false, key: 'key-file' }
const guarded: Lock = { locked: false, has_passphrase: true, key: 'passphrase' }
const mine: Account = { account: 'acc', device: 'dev', device_number: 17, has_words: true, words_saved: false }
const wrong = new ApiError({ code: 'wrong-passphrase', title: 'The passphrase is wrong', detail: 'Try again.' })

/** Gives the session a node that answers these calls. */
function withApi(session: Session, api: object): void {
  Object.defineProperty(session, 'api', { get: () => api })
}

describe('the lock screen', () => {
  it('says how to start again, without citing a file', () => {
    const { container } = draw(<PassphraseScreen />)
    fireEvent.click(screen.getByRole('button', { name: 'Forgot your passphrase?' }))
    expect(container.textContent).toContain('I already use DeMes')
    expect(container.textContent).not.toContain('.md')
  })

  it('unlocks with the keyboard only, and says when the passphrase is wrong', async () => {
    const { session } = draw(<PassphraseScreen />)
    const unlock = vi.fn().mockRejectedValueOnce(wrong).mockResolvedValueOnce({})
    withApi(session, { unlock })
    const field = screen.getByLabelText<HTMLInputElement>('Passphrase')
    expect(document.activeElement).toBe(field)
    expect(field.type).toBe('password')
    fireEvent.submit(field)
    expect(unlock).not.toHaveBeenCalled()
    fireEvent.change(field, { target: { value: 'guess' } })
    fireEvent.submit(field)
    expect((await screen.findByRole('alert')).textContent).toContain('The passphrase is wrong')
    expect(field.value).toBe('guess')
    fireEvent.change(field, { target: { value: 'right one' } })
    fireEvent.submit(field)
    await waitFor(() => expect(unlock.mock.calls).toEqual([['guess'], ['right one']]))
    await waitFor(() => expect(screen.queryByRole('alert')).toBeNull())
  })
})

describe('the account', () => {
  it('opens as a short list, with its ids under Details', () => {
    draw(<SettingsDialog node={node} onSection={vi.fn()} account={{ account: mine, lock: open, refresh: vi.fn() }} devices={null} section="list" open onClose={() => undefined} />)
    expect([screen.queryAllByRole('heading', { level: 3 }), screen.queryByText('Account ID')]).toEqual([[], null])
    fireEvent.click(screen.getByRole('button', { name: 'Details' }))
    screen.getByText('Account ID')
  })

  const show = (account: Account, lock: Lock, api: object, section: 'recovery' | 'privacy' = 'recovery') => {
    const refresh = vi.fn()
    const drawn = draw(<div />)
    withApi(drawn.session, { privacy: async () => ({ hide_times: false }), linkPreviews: async () => ({ on: false }), blocked: async () => [], backups: async () => ({}), storage: { read: async () => ({ limit: 1, used: 0, free: 1 }) }, networkSettings: async () => ({ dht: true, port_mapping: true, dht_fixed: false, port_mapping_fixed: false }), ...api })
    drawn.draw(<SettingsDialog node={node} onSection={vi.fn()} account={{ account, lock, refresh }} devices={null} section={section} open onClose={() => undefined} />)
    return refresh
  }

  it('shows the words when asked, and forgets them when they are written down', async () => {
    const words = Array.from({ length: 24 }, (_, place) => `word${place}`)
    const setWordsSaved = vi.fn().mockResolvedValue({})
    const refresh = show(mine, open, { words: vi.fn().mockResolvedValue(words), setWordsSaved })
    expect(screen.queryByText('word0')).toBeNull()
    fireEvent.click(screen.getByRole('button', { name: 'Show words' }))
    await screen.findByText('word23')
    fireEvent.click(screen.getByRole('button', { name: 'I’ve written them down' }))
    await waitFor(() => expect(refresh).toHaveBeenCalled())
    expect(setWordsSaved).toHaveBeenCalledWith(true)
    expect(screen.queryByText('word0')).toBeNull()
  })

  it('asks for the passphrase before it shows the words', async () => {
    const words = vi.fn().mockRejectedValue(wrong)
    show(mine, guarded, { words })
    expect(screen.getByRole('button', { name: 'Show words' }).getAttribute('aria-disabled')).toBe('true')
    fireEvent.change(screen.getByLabelText('Passphrase', { selector: 'input' }), { target: { value: 'x' } })
    fireEvent.click(screen.getByRole('button', { name: 'Show words' }))
    expect((await screen.findByRole('alert')).textContent).toContain('wrong')
    expect(words).toHaveBeenCalledWith('x')
  })

  it('says where the words are when they are not here', () => {
    show({ ...mine, has_words: false }, open, {})
    expect(screen.getByText(/on the device that you used to add this one/)).toBeTruthy()
    expect(screen.queryByRole('button', { name: /Save a backup|Create account file/ })).toBeNull()
  })

  it('sets a passphrase that was typed twice', async () => {
    const setPassphrase = vi.fn().mockResolvedValue({})
    const refresh = show(mine, open, { setPassphrase }, 'privacy')
    fireEvent.click(screen.getByRole('button', { name: 'Set a passphrase' }))
    const save = screen.getByRole<HTMLButtonElement>('button', { name: 'Save' })
    const type = (label: string, value: string) => fireEvent.change(screen.getByLabelText(label), { target: { value } })
    type('New passphrase', 'four random words')
    type('Repeat passphrase', 'four random word')
    expect(save.getAttribute('aria-disabled')).toBe('true')
    expect(screen.getByText('The passphrases don’t match.')).toBeTruthy()
    type('Repeat passphrase', 'four random words')
    fireEvent.click(save)
    await waitFor(() => expect(refresh).toHaveBeenCalled())
    expect(setPassphrase).toHaveBeenCalledWith({ new: 'four random words' })
  })

  it('removes a passphrase with the one that is set', async () => {
    const setPassphrase = vi.fn().mockResolvedValue({})
    show(mine, guarded, { setPassphrase }, 'privacy')
    fireEvent.click(screen.getByRole('button', { name: 'Remove' }))
    fireEvent.change(screen.getByLabelText('Current passphrase'), { target: { value: 'old one' } })
    fireEvent.click(screen.getByRole('button', { name: 'Remove passphrase' }))
    await waitFor(() => expect(setPassphrase).toHaveBeenCalledWith({ old: 'old one' }))
  })
})

describe('safety numbers', () => {
  const number: SafetyNumber = {
    account: 'acc-bob', name: 'bob', digits: Array.from({ length: 12 }, (_, n) => `${10_000 + n}`).join(' '), qr_svg: '<svg/>', verified: false, changed: false,
  }
  const show = (api: object) => {
    const here = chat({ members: [member('alice'), member('bob'), { ...member('alice'), device: 'dev-second' }] })
    const { session } = draw(<Members chat={here} names={displayNames(here.members)} me="dev-alice" />)
    withApi(session, api)
    fireEvent.click(screen.getByRole('button', { name: /^bob/ }))
    fireEvent.click(screen.getByRole('button', { name: 'Verify safety number' }))
  }

  it('are offered for others, compared, and marked', async () => {
    const setVerified = vi.fn().mockResolvedValue({ ...number, verified: true })
    show({ safety: vi.fn().mockResolvedValue(number), setVerified })
    await screen.findByText('10011')
    fireEvent.click(screen.getByRole('button', { name: 'They match' }))
    await screen.findByText(/^Verified/)
    expect(setVerified).toHaveBeenCalledWith('c1', 'acc-bob', true)
    expect(screen.getByRole('button', { name: 'Remove verification' })).toBeTruthy()
  })

  it('say that a device is new', async () => {
    show({ safety: vi.fn().mockResolvedValue({ ...number, changed: true }) })
    expect(await screen.findByText('There is a new device.')).toBeTruthy()
  })
})
