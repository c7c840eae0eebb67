// @vitest-environment happy-dom
import { cleanup, render } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { Change } from '../api/types'
import { change, member } from '../testing/samples'
import { displayNames } from '../text/namesakes'
import { ChangeLine } from './ChangeLine'
import { Partner } from '../members/PersonLink'

afterEach(cleanup)

const ana = { account: 'acc-ana', device: 'dev-ana', name: 'ana' }

function shown(more: Partial<Change>, names = new Map<string, string>()): string {
  const { container } = render(<ChangeLine change={change(0, more)} names={names} />)
  container.querySelector('time')?.remove()
  return container.textContent.trim()
}

it.each<[Partial<Change>, string]>([
  [{ kind: 'removed', by: ana }, 'ana removed dora'],
  [{ kind: 'left' }, 'dora left'],
  [{ kind: 'device_added' }, 'dora added a device'],
  [{ kind: 'role', role: 'admin', by: ana }, 'ana made dora an admin'],
  [{ kind: 'name', former_name: 'do' }, 'do is now called dora'],
  [{ kind: 'title', title: '<b>Geese', by: ana }, 'ana changed the chat’s name to “<b>Geese”'],
  [{ kind: 'timer', disappear_after_s: 3_600, by: ana }, 'ana set messages to disappear after 1 hour'],
  [{ kind: 'timer', disappear_after_s: 0, by: ana }, 'ana turned off disappearing messages'],
  [{ kind: 'keeper_added', member: { ...ana, name: 'server' } }, 'A server was added. It stores encrypted messages'],
])('says %j', (more, words) => expect(shown(more)).toBe(words))

it('keeps the name of that time, and tells lookalikes apart', () => {
  expect(shown({}, displayNames([member('dora', { name: 'doris' })]))).toBe('dora joined')
  expect(shown({}, displayNames([member('dora'), member('eve', { name: 'dora' })]))).toMatch(/^dora .+ joined$/u)
})

it.each([[0, false], [3, true]])('in a private chat, a server that is added after %i messages has a line: %s', (position, hasLine) => {
  const line = <ChangeLine change={change(0, { kind: 'keeper_added', after_position: position })} names={new Map()} />
  expect(render(<Partner value="acc-ana">{line}</Partner>).container.textContent !== '').toBe(hasLine)
})
