/** Fetches the preview for the link in the field, if the user has turned that on. */
import { useEffect, useState } from 'react'
import type { LinkPreview } from '../api/types'
import { useSession } from '../state/context'

/** A page is fetched when the user stops typing for this long. */
export const PAUSE_MS = 600

const linksIn = (text: string): string[] => text.match(/https:\/\/\S+/giu) ?? []

/**
 * Whether the links of a text are complete after a change. A half-typed address may be somebody else's site. So a link
 * counts if it came in one piece, or once the user writes elsewhere and a space ends it.
 */
export function areComplete(before: string, now: string, were: boolean): boolean {
  const [old, links] = [linksIn(before), linksIn(now)]
  const fresh = links.filter((link) => !old.includes(link))
  return fresh.length > 0 ? now.length - before.length >= fresh.join('').length : were || !now.endsWith(links.at(-1) ?? '')
}

/** `possible` is false while the message can have no preview. Call `typed` for each change that the user makes. */
export function useLinkPreview(text: string, possible: boolean) {
  const session = useSession()
  /** The text as the user has left it. A draft from elsewhere may be half typed. */
  const [own, setOwn] = useState({ text: '', complete: false })
  /** The link that was asked for. It has no preview while that is fetched, or if there is none, or if the user has dropped it. */
  const [asked, setAsked] = useState<{ link: string; preview?: LinkPreview } | null>(null)
  const [link] = linksIn(text)
  if (asked !== null && asked.link !== link) setAsked(null)
  const isWanted = possible && own.complete && own.text === text && asked === null
  useEffect(() => {
    if (!isWanted || link === undefined) return undefined
    const ask = async () => {
      const mine = { link }
      setAsked(mine)
      if (!(await session.api.linkPreviews()).on) return
      const preview = await session.api.previewLink(text)
      setAsked((now) => (now === mine ? { link, preview } : now))
    }
    const timer = setTimeout(() => session.inBackground(ask()), PAUSE_MS)
    return () => clearTimeout(timer)
  }, [session, isWanted, link, text])
  return {
    preview: possible ? asked?.preview : undefined,
    drop: () => setAsked(asked && { link: asked.link }),
    typed: (next: string) => setOwn({ text: next, complete: areComplete(text, next, own.complete && own.text === text) }),
  }
}
