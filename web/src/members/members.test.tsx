import { act, cleanup, fireEvent, screen, within } from '@testing-library/react'
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import type { Member, Network } from '../api/types'
import { SteadyHostHint } from '../host/SteadyHost'
import { showsHost } from '../state/host'
import { draw } from '../testing/draw'
import { chat, member } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import { preloadParts } from '../ui/later'
import { Connection } from './Connection'
import { InviteDialog } from './InviteDialog'
import { Members } from './Members'
import { Panel } from './Panel'

beforeAll(preloadParts)
afterEach(cleanup)

/** A node whose invites are good for whom `reach` says. */
const reachedFrom = (reach: Network['reach']) => vi.fn(() => Promise.resolve({ reach }))

const press = (name: string) => fireEvent.click(screen.getByRole('button', { name }))

function create() {
  press('Options')
  press('Create invite link')
}

describe('an invite', () => {
  it('is not made before the user could read whom it asks, and turn that off', async () => {
    const drawn = draw(<></>)
    const settings = { dht: true, port_mapping: true, dht_fixed: false, port_mapping_fixed: false }
    const kept = { ...settings }
    const api = { invite: vi.fn(), network: reachedFrom('everywhere'), networkSettings: async () => settings, changeNetwork: async (change: object) => ({ ...Object.assign(kept, change) }) }
    Object.defineProperty(drawn.session, 'api', { get: () => api })
    drawn.draw(<InviteDialog chat={chat()} open onClose={() => undefined} />)
    screen.getByRole('button', { name: 'Create invite link', description: /show strangers your internet address/ })
    press('Options')
    screen.getByText(/your router.*BitTorrent/, { selector: 'details p' })
    fireEvent.click(await screen.findByLabelText('Find people through the BitTorrent network'))
    await screen.findByText('For an invite, DeMes asks your router to open a port.')
    fireEvent.click(screen.getByLabelText('Ask my router to open a port'))
    await screen.findByText('DeMes asks neither your router nor the BitTorrent network.')
    expect(api.invite).not.toHaveBeenCalled()
  })

  it.each([['near', 1], ['search', 0], ['everywhere', 0]] as const)('says if it works only nearby: %s', async (reach, lines) => {
    const drawn = draw(<></>)
    const network = reachedFrom(reach)
    const invite = () => Promise.resolve({ link: 'demes://join#plain', qr_svg: '<svg/>', expires_at: '2126-01-01T00:00:00Z' })
    Object.defineProperty(drawn.session, 'api', { get: () => ({ invite, network }) })
    drawn.draw(<InviteDialog chat={chat()} open onClose={() => undefined} />)
    create()
    await screen.findByLabelText('Send this to the people you want to invite')
    await act(async () => { await network.mock.results[0]?.value })
    expect(screen.queryAllByText(/^Right now, this link only works on your network/)).toHaveLength(lines)
  })
})

describe('a keeper', () => {
  it('is shown apart from those who can read', () => {
    const box = member('box', { keeper: true, council: false })
    const room = chat({ members: [member('alice', { role: 'founder' }), member('bob'), box] })
    draw(<Panel chat={room} names={displayNames(room.members)} me="dev-alice" />)
    expect(screen.getByRole('region', { name: /^Members/ }).textContent).toMatch(/2 of 2 online.*alice.*bob/)
    expect(screen.getByRole('region', { name: /^Members/ }).textContent).not.toContain('box')
    expect(screen.getByRole('region', { name: 'Servers' }).textContent).toContain('box')
  })
})

describe('the connection', () => {
  it('tells how each person is reached, for who opens it', () => {
    const here = chat({ members: [
      member('alice', { path: null }), member('bob'), member('carol', { path: 'relayed', through: 'bob' }),
      member('dave', { path: 'relayed' }), member('erin', { path: null, online: false }),
      member('fay', { path: 'relayed', through: 'bob' }), member('fay', { device: 'dev-pad' }),
    ] })
    const { container } = draw(<Connection chat={here} names={displayNames(here.members)} me="dev-alice" />)
    expect(container.querySelector('details')?.open).toBe(false)
    expect([...container.querySelectorAll('details .paths > div')].map((row) => [...row.children].map((part) => part.textContent).join(': '))).toEqual([
      'bob: direct', 'carol: via bob', 'dave: via another member', 'erin: offline', 'fay: direct',
    ])
  })
})

describe('a club of phones', () => {
  const onPhone = { browser: true, linkable: true, online: false, council: false }
  const server = { keeper: 'dev-box', origin: 'https://chat.example.org', serves_app: true, in_use: true } as NonNullable<Member['server']>
  const club = chat({ members: [
    member('alice', { ...onPhone, online: true, role: 'founder', council: true }), member('door', { council: false }),
    ...Array.from({ length: 37 }, (_, at) => member(`guest ${at}`, onPhone)), member('Zoë', onPhone), member('box', { keeper: true, council: false, server }),
  ] })
  const names = displayNames(club.members)
  const rows = () => within(screen.getByRole('region', { name: /^Members/ })).queryAllByRole('listitem')

  it('has its settings first, names no machinery, and warns of the server once', () => {
    const { container } = draw(<Panel chat={club} names={names} me="dev-alice" />)
    expect(container.textContent).toMatch(/Mute this chat.*Members/)
    expect(screen.getByRole('region', { name: /^Members/ }).textContent).not.toMatch(/mailbox|browser|host/)
    press('Advanced')
    expect(container.textContent.match(/could take/g)).toHaveLength(1)
    expect(container.textContent).toContain('You’re the host')
    expect(showsHost(club)).toBe(false)
  })

  it('shows a few members, and finds the others', () => {
    draw(<Members chat={club} names={names} me="dev-alice" />)
    expect(rows()).toHaveLength(8)
    fireEvent.change(screen.getByRole('searchbox'), { target: { value: 'zoe' } })
    expect(rows().map((row) => row.querySelector('.member-name')?.textContent)).toEqual(['Zoë'])
    fireEvent.change(screen.getByRole('searchbox'), { target: { value: '' } })
    press('Show all members')
    expect(rows()).toHaveLength(40)
  })

  it('offers its installed members as the always-on one, and says who then reads', async () => {
    const drawn = draw(<></>)
    const setSteadyHost = vi.fn(() => Promise.resolve())
    Object.defineProperty(drawn.session, 'api', { get: () => ({ setSteadyHost }) })
    drawn.draw(<SteadyHostHint chat={club} names={names} />)
    press('Choose a member…')
    const dialog = screen.getByRole('dialog')
    expect(dialog.textContent).toContain('whoever controls its computer, can read this group')
    expect(within(dialog).getAllByRole('listitem')).toHaveLength(1)
    await act(async () => fireEvent.click(screen.getByRole('button', { name: /Choose .?door/ })))
    expect(setSteadyHost).toHaveBeenCalledWith(club.id, 'dev-door')
  })
})

describe('the members', () => {
  it('are people: one row for each, however many devices', () => {
    const here = chat({ members: [member('alice'), member('bob', { online: false }), member('bob', { device: 'dev-pad' }), member('alice', { device: 'dev-desk', online: false })] })
    draw(<Members chat={here} names={displayNames(here.members)} me="dev-alice" />)
    expect(screen.getAllByRole('listitem').map((row) => row.querySelector('.member-words')?.textContent)).toEqual([
      'alice (you) online · 2 devices', 'bob online · 2 devices',
    ])
    expect(screen.getByRole('heading').textContent).toBe('Members 2 of 2 online')
  })

  it('show who may read what was said before, and who came back with new keys', () => {
    const here = chat({ members: [member('alice'), member('bob', { history: true }), member('carol', { rejoined_at: '2026-11-20T10:00:00Z' })] })
    draw(<Members chat={here} names={displayNames(here.members)} me="dev-alice" />)
    expect(screen.getByText(/^rejoined with new keys on .*2026/)).toBeTruthy()
    fireEvent.click(screen.getByRole('button', { name: /^bob/ }))
    expect(screen.getByRole('dialog').textContent).toContain('Can read earlier messages')
  })

  it.each([['bob', false], ['alice', true]])('mark %s as the host, and tell the host’s own user', (name, isOwn) => {
    const here = chat({ host: { device: `dev-${name}`, name } })
    draw(<Members chat={here} names={displayNames(here.members)} me="dev-alice" />)
    expect(screen.getByText('host').closest('li')?.textContent).toContain(name)
    expect(screen.queryByText(/^You host/) !== null).toBe(isOwn)
  })
})
