import { type CSSProperties, useState } from 'react'
import type { Caller } from '../api/calls'
import type { Chat } from '../api/types'
import { useNames } from '../state/context'
import { displayName } from '../text/namesakes'
import { t } from '../words/words'
import type { OwnCallState } from './ownCall'
import { Tile } from './Tile'

interface TilesProps {
  chat: Chat
  names: Map<string, string>
  own: OwnCallState
}

/** Returns the others, and then this device as it is here and now. */
function callers(chat: Chat, { view, muted, picture }: OwnCallState): Caller[] {
  const people = view?.people ?? []
  const { account, name = '' } = chat.members.find(({ device }) => device === chat.me) ?? {}
  const there = people.find(({ device }) => device === chat.me)
  const me = { device: chat.me, account, name, session: '', ...there, muted, picture: picture === 'none' ? undefined : picture }
  return [...people.filter((each) => each !== there), me]
}

function tileOf({ chat, names, own }: TilesProps, caller: Caller) {
  const isOwn = caller.device === chat.me
  const stream = isOwn ? own.preview : (own.pictures.get(caller.session) ?? null)
  const tile = { ...caller, label: displayName(names, caller), own: isOwn, stream }
  if (caller.paired !== true) return tile
  const { state = 'connecting', isSpeaking = false } = own.pairs.get(caller.session) ?? {}
  return { ...tile, speaking: isSpeaking, pairState: state, stream: state === 'connected' ? stream : null }
}

/** Returns whose tile is large, and the function that chooses it. A screen is large when it is new, until the user chooses otherwise. */
function useLarge(all: readonly Caller[], me: string): [Caller | undefined, (device: string | null) => void] {
  const screens = all.filter(({ device, picture }) => picture === 'screen' && device !== me).map(({ device }) => device)
  // The screens are in the order in which they came. A choice of null is for no large tile.
  const [known, setKnown] = useState(screens)
  const [choice, setChoice] = useState<string | null>()
  const fresh = screens.filter((device) => !known.includes(device))
  if (fresh.length > 0 || screens.length < known.length) {
    setKnown([...known.filter((device) => screens.includes(device)), ...fresh])
    if (fresh.length > 0 || known.includes(choice ?? '') !== screens.includes(choice ?? '')) setChoice(undefined)
  }
  const find = (wanted?: string) => all.find(({ device }) => device === wanted)
  return [choice === null || all.length === 1 ? undefined : (find(choice) ?? find(known.at(-1))), setChoice]
}

/** Everybody in the call. A click enlarges a tile. */
export function Tiles(props: TilesProps) {
  const all = callers(props.chat, props.own)
  const [large, setLarge] = useLarge(all, props.chat.me)
  const layout = large !== undefined ? 'large' : all.some(({ picture }) => picture !== undefined) ? 'pictures' : 'voices'
  const grid = { '--tiles': all.length, '--columns': Math.ceil(Math.sqrt(all.length)) } as CSSProperties
  return (
    <ul className="call-tiles" data-layout={layout} style={grid} aria-label={t('In the call')}>
      {all.map((caller) => <Tile key={caller.device} {...tileOf(props, caller)} large={caller === large} onEnlarge={all.length > 1 ? setLarge : undefined} />)}
    </ul>
  )
}

/** More do not fit a narrow screen. */
const SMALL_TILES = 3

/** The pictures of a call while another chat is open. The user's own is always among them: it shows what is being sent. */
export function SmallTiles({ chat, own }: Omit<TilesProps, 'names'>) {
  const names = useNames(chat)
  const shown = callers(chat, own).filter(({ picture }) => picture !== undefined).slice(-SMALL_TILES)
  if (shown.length === 0) return null
  return (
    <ul className="call-small-tiles" aria-label={t('In the call')}>
      {shown.map((caller) => <Tile key={caller.device} {...tileOf({ chat, names, own }, caller)} large={false} />)}
    </ul>
  )
}
