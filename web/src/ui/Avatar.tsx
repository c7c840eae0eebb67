/** Avatars: a picture, or an initial on a colour. */
import { createContext, type ReactNode, useContext } from 'react'
import { graphemes } from '../text/graphemes'

const HUES = 12

function hueOf(account: string): number {
  let sum = 0
  for (const letter of account) sum = (sum * 31 + (letter.codePointAt(0) ?? 0)) % 65521
  return sum % HUES
}

function initial(name: string): string {
  const [first = '?'] = graphemes(name)
  return first.toLocaleUpperCase()
}

/** Gives each account one colour. Two that are seen in a group get the same only if they have more neighbours than there are colours. */
export function huesOf(groups: readonly (readonly string[])[]): Map<string, number> {
  const takenIn = new Map<string, Set<number>[]>()
  for (const group of groups) {
    const taken = new Set<number>()
    for (const id of group) takenIn.set(id, [...(takenIn.get(id) ?? []), taken])
  }
  const hues = new Map<string, number>()
  for (const id of [...takenIn.keys()].sort()) {
    const around = takenIn.get(id) ?? []
    const choices = Array.from({ length: HUES }, (_, step) => (hueOf(id) + 5 * step) % HUES)
    const hue = choices.find((each) => !around.some((taken) => taken.has(each))) ?? hueOf(id)
    for (const taken of around) taken.add(hue)
    hues.set(id, hue)
  }
  return hues
}

/** The colours for the avatars inside, by account. */
export const Hues = createContext<ReadonlyMap<string, number>>(new Map())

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
