/** Tells apart people and chats whose names look alike, by adding the beginning of their ids. */
import type { Member } from '../api/types'
import { harmlessName } from './harmless'

/** So much of an id is added, and more if two ids begin alike. */
const TAG_LENGTH = 4
const BEFORE_TAG = ' · '

// Letters and digits that look like another letter: Cyrillic and Greek ones like Latin, and Arabic ones like Persian.
const LOOKALIKES: Record<string, string> = {
  а: 'a', в: 'b', с: 'c', ԁ: 'd', е: 'e', һ: 'h', і: 'l', ј: 'j', к: 'k', ӏ: 'l', м: 'm', н: 'h', о: 'o',
  р: 'p', ԛ: 'q', ѕ: 's', т: 't', у: 'y', ѵ: 'v', ԝ: 'w', х: 'x', α: 'a', β: 'b', ε: 'e', ι: 'l', κ: 'k',
  ν: 'v', ο: 'o', ρ: 'p', τ: 't', υ: 'u', χ: 'x', '0': 'o', '1': 'l', i: 'l', '|': 'l', ي: 'ی', ى: 'ی', ك: 'ک', '’': "'",
}

/** Two names with the same skeleton look alike. */
export function skeleton(name: string): string {
  const plain = harmlessName(name).normalize('NFKD').toLowerCase().toUpperCase().toLowerCase().replace(/[\p{M}\p{Default_Ignorable_Code_Point}\s]/gu, '')
  return [...plain].map((letter) => LOOKALIKES[letter] ?? letter).join('')
}

/** A name that imitates a tag looks like the name before it. */
const looks = (name: string) => skeleton(name).replace(/·[^·]*$/u, '')

/** People by account, or chats by id. */
export class Namesakes {
  readonly #ids = new Map<string, Set<string>>()

  constructor(all: Iterable<readonly [id: string, name: string]>) {
    for (const [id, name] of all) this.#ids.set(looks(name), (this.#ids.get(looks(name)) ?? new Set()).add(id))
  }

  /** Returns what to add to a name; empty if no other looks like it. The id need not be among those known. */
  tag(id: string, name: string): string {
    const others = [...(this.#ids.get(looks(name)) ?? [])].filter((other) => other !== id)
    if (others.length === 0 || id === '') return ''
    let length = TAG_LENGTH
    const isShared = (start: string) => others.some((other) => other.startsWith(start))
    while (length < id.length && isShared(id.slice(0, length))) length += 1
    return BEFORE_TAG + id.slice(0, length)
  }

  /** Returns the name to show. */
  label(id: string, name: string): string {
    return harmlessName(name) + this.tag(id, name)
  }
}

type NamedDevice = Pick<Member, 'device' | 'account' | 'name'>

/** The name to show for each device of a chat. */
class DisplayNames extends Map<string, string> {
  readonly people: Namesakes

  constructor(members: readonly NamedDevice[], people: Namesakes) {
    super(members.map(({ device, account, name }) => [device, people.label(account, name)]))
    this.people = people
  }
}

/** Returns the name to show for each device, told apart from each other or from all the people given. */
export function displayNames(members: readonly NamedDevice[], people = new Namesakes(members.map(({ account, name }) => [account, name]))): Map<string, string> {
  return new DisplayNames(members, people)
}

/** Returns what is added to a member's name to tell it from its namesakes; empty if it has none. */
export function displayTag(names: ReadonlyMap<string, string>, member: NamedDevice): string {
  return displayName(names, member).slice(harmlessName(member.name).length)
}

/** Returns the name to show for somebody who is or was in a chat. */
export function displayName(names: ReadonlyMap<string, string>, { device = '', account, name }: Partial<NamedDevice> & { name: string }): string {
  return names.get(device) ?? (names instanceof DisplayNames && account !== undefined ? names.people.label(account, name) : harmlessName(name))
}
