import { afterEach, describe, expect, it } from 'vitest'
import { setLanguage } from '../words/words'
import { catalogue, type Translations } from './catalogue'
import { type Layout, layoutOf } from './layout'
import type { Member, State } from './state'
import { keepUnchanged } from './unchanged'
import { sentenceOf } from './words'

afterEach(() => setLanguage('en'))

/** A lab with these round trips to its host. Who has null is dead. */
function labWith(host: string, times: Record<string, number | null>, split: string[] = []): State {
  const members = Object.entries(times).map(([name, ms]): Member => ({ name, city: '', status: ms === null ? 'dead' : 'running', mode: 'settled', host, removed: false, messages: [] }))
  const links = Object.entries(times).filter(([name]) => name !== host && host !== '').map(([name, ms]) => ({ a: host, b: name, rtt_ms: ms, up: ms !== null }))
  return { host, members, links, split } as State
}

const distances = ({ spots }: Layout) => Object.fromEntries(spots.map((spot) => [spot.member.name, spot.distance]))

describe('the map', () => {
  it('has the host in the centre, a member on the ring of its time, and the dead outside', () => {
    const layout = layoutOf(labWith('Ann', { Ann: 0, Bo: 10, Cy: 100, Di: null }))
    expect(layout.rings.map((ring) => ring.ms)).toEqual([10, 30, 100])
    expect(distances(layout)).toEqual({ Ann: 0, Bo: layout.rings[0]?.distance, Cy: layout.rings[2]?.distance, Di: 1 })
  })

  it('keeps its rings while a time wavers around one', () => {
    const wide = layoutOf(labWith('Ann', { Ann: 0, Bo: 12, Cy: 101 }))
    expect(layoutOf(labWith('Ann', { Ann: 0, Bo: 12, Cy: 99 }), wide).rings).toEqual(wide.rings)
    expect(layoutOf(labWith('Ann', { Ann: 0, Bo: 0.2, Cy: 0.4 }), wide).rings.map((ring) => ring.ms)).toEqual([0.3, 1, 3])
  })

  it('holds any time with few rings', () => {
    const layout = layoutOf(labWith('Ann', { Ann: 0, Bo: 0, Cy: 60_000 }))
    expect(layout.rings.length).toBeLessThanOrEqual(4)
    expect([distances(layout)['Bo'], distances(layout)['Cy']].every((distance) => distance !== undefined && distance > 0.3 && distance < 1)).toBe(true)
  })

  it('moves only the dead host during an election', () => {
    const before = layoutOf(labWith('Ann', { Ann: 0, Bo: 10, Cy: 50 }))
    expect(distances(layoutOf(labWith('', { Ann: null, Bo: 0, Cy: 0 }), before))).toEqual({ ...distances(before), Ann: 1 })
  })

  it('puts outside who is cut off, before the nodes have noticed', () => {
    const { spots } = layoutOf(labWith('Ann', { Ann: 0, Bo: 1, Cy: 0.8 }, ['Cy']))
    expect(spots.at(-1)).toMatchObject({ member: { name: 'Cy' }, distance: 1, rtt: null })
  })

  it('puts the sides of a split together', () => {
    const { spots } = layoutOf(labWith('Ann', { Ann: 0, Bo: 1, Cy: 1, Di: 1 }, ['Ann', 'Cy']))
    expect(spots.map((spot) => spot.member.name)).toEqual(['Bo', 'Di', 'Ann', 'Cy'])
  })
})

it('a new state shares with the old one what has not changed', () => {
  const before = { members: [{ name: 'Ann', lines: [1] }, { name: 'Bo', lines: [1, 2] }], story: null }
  const next = keepUnchanged(before, { members: [{ name: 'Ann', lines: [1] }, { name: 'Bo', lines: [1] }], story: {} })
  expect(next).toEqual({ members: [{ name: 'Ann', lines: [1] }, { name: 'Bo', lines: [1] }], story: {} })
  expect(next.members[0]).toBe(before.members[0])
})

describe('the words', () => {
  it('keep the places of values in every language', () => {
    const places = (text: string) => [...new Set(text.match(/\{\w+\}/gu))].sort().join()
    const texts = (row: Translations) => row.flatMap((forms) => (typeof forms === 'object' ? Object.values(forms) : (forms ?? [])))
    expect(Object.entries<Translations>(catalogue).flatMap(([english, row]) => texts(row).filter((text) => places(text) !== places(english)))).toEqual([])
  })

  it('translate a step with its values, and leave an unknown one in English', () => {
    setLanguage('de')
    expect(sentenceOf({ key: 'Cut off: {names}', text: 'Cut off: Ann and Bo', values: { names: ['Ann', 'Bo'] } })).toBe('Abgetrennt: Ann und Bo')
    expect(sentenceOf({ key: '{name} waves.', text: 'Ann waves.', values: { name: 'Ann' } })).toBe('Ann waves.')
  })
})
