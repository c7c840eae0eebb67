import { useEffect, useState } from 'react'
import type { Api } from '../api/client'
import { useSession, useStore } from '../state/context'
import { pictureOf } from '../state/pictures'

/** So many pictures stay in the page's memory, which is about 10 MB. */
const KEPT = 512

/** The addresses of pictures, by hash. A hash never gets another picture. */
const urls = new Map<string, string>()
const loading = new Map<string, Promise<void>>()

function keep(hash: string, picture: Blob): void {
  urls.set(hash, URL.createObjectURL(picture))
  for (const [old, url] of [...urls].slice(0, -KEPT)) {
    URL.revokeObjectURL(url)
    urls.delete(old)
  }
}

function load(api: Api, hash: string): Promise<void> {
  const pending = loading.get(hash) ?? api.picture(hash).then((picture) => keep(hash, picture)).finally(() => loading.delete(hash))
  loading.set(hash, pending)
  return pending
}

/** The picture of an account or a chat. It lies over the initials, which show until it is there, and if it cannot be had. */
export function Picture({ id }: { id: string }) {
  const session = useSession()
  const hash = useStore((state) => pictureOf(state, id))
  const connection = useStore((state) => state.connection)
  const [, setLoaded] = useState<string>()
  const url = hash === undefined ? undefined : urls.get(hash)
  useEffect(() => {
    if (hash === undefined || url !== undefined) return
    if (urls.has(hash)) setLoaded(hash)
    else load(session.api, hash).then(() => setLoaded(hash), () => undefined)
  }, [session, hash, url, connection]) // a new connection tries again
  return url === undefined ? null : <img className="face-picture" src={url} alt="" draggable={false} />
}

export const drawPicture = (id: string) => <Picture id={id} />
