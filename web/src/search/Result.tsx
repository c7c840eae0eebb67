import { createElement } from 'react'
import type { Hit } from '../api/types'
import { ImportedMark } from '../imports/ImportedMark'
import { usePersonName, useStore } from '../state/context'
import { chatTitle } from '../state/directory'
import { directionOf } from '../text/direction'
import { shortTime } from '../text/time'

/** The part of a text around what was found. */
export function Snippet({ parts }: Pick<Hit, 'parts'>) {
  // oxlint-disable-next-line react/no-array-index-key -- the parts of a snippet never move
  return <span className="search-text" dir={directionOf(parts.map((part) => part.text).join(''))}>{parts.map((part, at) => createElement(part.found === true ? 'mark' : 'span', { key: at }, part.text))}</span>
}

/** A message in a list of messages from anywhere. */
export function Result({ hit, withChat }: { hit: Hit; withChat: boolean }) {
  const title = useStore((state) => {
    const room = state.rooms[hit.chat]
    return room === undefined ? '' : chatTitle(state.rooms, room.chat)
  })
  const nameOf = usePersonName()
  return (
    <>
      <span className="search-about">
        <bdi>{nameOf(hit.author)}</bdi>
        {withChat && <bdi>{title}</bdi>}
        <time dateTime={hit.sent_at}>{shortTime(hit.sent_at, Date.now())}</time>
        <ImportedMark of={hit} />
      </span>
      <Snippet parts={hit.parts} />
    </>
  )
}
