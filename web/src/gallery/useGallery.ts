import { useEffect, useState } from 'react'
import type { Api } from '../api/client'
import { problemOf } from '../api/request'
import type { Problem } from '../api/types'
import { importChanges } from '../imports/useImports'
import { useSession, useStore } from '../state/context'
import type { GalleryItem, GalleryKind, GalleryPage } from './types'

/** `setTimeout` takes no more. */
const LONGEST_WAIT_MS = 2 ** 31 - 1

/** Identifies an item. */
export const keyOf = ({ message, file, link }: GalleryItem) => `${message} ${file?.id ?? link}`

const endOf = ({ expires_at }: GalleryItem) => (expires_at === undefined ? Infinity : Date.parse(expires_at))

/** Adds a page to those before. A message that has settled meanwhile may be in both. */
function joined(before: GalleryPage, page: GalleryPage): GalleryPage {
  const known = new Set(before.items.map(keyOf))
  return { items: [...before.items, ...page.items.filter((item) => !known.has(keyOf(item)))], next: page.next }
}

/** Reads on from what is there, until it has so many pages. */
async function read(api: Api, chat: string, kind: GalleryKind, there: readonly GalleryPage[], count: number): Promise<readonly GalleryPage[]> {
  const last = there.at(-1)
  if (there.length >= count || (last !== undefined && last.next === undefined)) return there
  return read(api, chat, kind, [...there, await api.gallery(chat, kind, last?.next)], count)
}

/** Loads one part of a chat's gallery, page by page. What is deleted or disappears leaves it. */
export function useGallery(chat: string, kind: GalleryKind) {
  const { api } = useSession()
  const erasures = useStore((state) => state.erasures) + importChanges.useValue()
  const [loaded, setLoaded] = useState<{ pages: readonly GalleryPage[]; erasures: number } | null>(null)
  const [wanted, setWanted] = useState({ pages: 1 })
  const [problem, setProblem] = useState<Problem | null>(null)
  const [now, setNow] = useState(Date.now)
  const valid = loaded?.erasures === erasures ? loaded.pages : null
  useEffect(() => {
    let current = true
    setProblem(null)
    read(api, chat, kind, valid ?? [], wanted.pages).then(
      (pages) => current && pages !== valid && setLoaded({ pages, erasures }),
      (error: unknown) => {
        if (!current) return
        setProblem(problemOf(error))
        if (valid === null) setLoaded(null) // it may show what was deleted
      },
    )
    return () => void (current = false)
  }, [api, chat, kind, erasures, valid, wanted])

  const all = (loaded?.pages ?? []).reduce(joined, { items: [] })
  const items = all.items.filter((item) => endOf(item) > now)
  const nextEnd = items.reduce((soonest, item) => Math.min(soonest, endOf(item)), Infinity)
  useEffect(() => {
    if (nextEnd === Infinity) return undefined
    const timer = setTimeout(() => setNow(Date.now()), Math.min(LONGEST_WAIT_MS, nextEnd - Date.now()))
    return () => clearTimeout(timer)
  }, [nextEnd, now])
  return { items, next: all.next, loading: loaded === null && problem === null, problem, more: () => setWanted({ pages: (loaded?.pages.length ?? 0) + 1 }) }
}
