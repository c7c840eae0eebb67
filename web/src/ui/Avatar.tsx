/** Avatars: a picture, or an initial on a colour. */
import { createContext, type ReactNode, useContext } from 'react'
import { graphemes } from '../text/graphemes'

const HUES = 12

/** A 16-bit hash, which stands for an account in the browser's storage. */
export function hashOf(account: string): number {
  let sum = 0
  for (const letter of account) sum = (sum * 31 + (letter.codePointAt(0) ?? 0)) % 65521
  return sum
}

const hueOf = (account: string) => hashOf(account) % HUES

function initial(name: string): string {
  const [first = '?'] = graphemes(name)
  return first.toLocaleUpperCase()
}

/**
 * Gives each account one colour. An account keeps the colour that `assigned` has for its hash. A new one gets a colour that nobody
 * has, or else one that nobody in its groups has, if there is any.
 */
export function huesOf(groups: readonly (readonly string[])[], assigned: ReadonlyMap<number, number> = new Map()): Map<string, number> {
  const takenIn = new Map<string, Set<number>[]>()
  for (const group of groups) {
    const taken = new Set<number>()
    for (const id of group) takenIn.set(id, [...(takenIn.get(id) ?? []), taken])
  }
  const hues = new Map<string, number>()
  const used = new Set<number>()
  const isNew = (id: string) => Number(!assigned.has(hashOf(id)))
  for (const id of [...takenIn.keys()].sort().sort((a, b) => isNew(a) - isNew(b))) {
    const around = takenIn.get(id) ?? []
    const choices = Array.from({ length: HUES }, (_, step) => (hueOf(id) + 5 * step) % HUES)
    const free = choices.filter((each) => !around.some((taken) => taken.has(each)))
    const hue = assigned.get(hashOf(id)) ?? free.find((each) => !used.has(each)) ?? free[0] ?? hueOf(id)
    used.add(hue)
    for (const taken of around) taken.add(hue)
    hues.set(id, hue)
  }
  return hues
}

/** The colours for the avatars inside, by account. */
export const Hues = createContext<Pick<ReadonlyMap<string, number>, 'get'>>(new Map())

export function useHue(id: string): number {
  return useContext(Hues).get(id) ?? hueOf(id)
}

/** What draws the picture of an account or a chat, if it has one. The lab's page has none. */
export const Pictures = createContext<(id: string) => ReactNode>(() => null)

interface AvatarProps {
  account: string
  name: string
  size?: 'small' | 'normal' | 'tile' | 'large' | 'huge'
  online?: boolean
  asleep?: boolean
}

/** Hidden from screen readers, because the name is always next to it. */
export function Avatar({ account, name, size = 'normal', online, asleep = false }: AvatarProps) {
  const hue = useHue(account)
  const picture = useContext(Pictures)(account)
  const presence = online === undefined ? '' : online ? ' avatar-online' : ' avatar-away'
  return (
    <span className={`avatar avatar-${size} hue-${hue}${presence}${asleep ? ' avatar-asleep' : ''}`} aria-hidden="true">
      {initial(name)}
      {picture}
    </span>
  )
}
