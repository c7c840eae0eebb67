import { useEffect, useState } from 'react'
import type { Backups } from '../api/types'
import { useSession, useStore } from '../state/context'

/** The pause between two looks at a backup that is being made. */
const LOOK_MS = 500

/** Returns how backups stand, or null while that is loading. It follows one that is being made. `expected`: this page has asked for one. */
export function useBackups(expected: boolean): Backups | null {
  const { api } = useSession()
  const changes = useStore((state) => state.accountChanges)
  const [backups, setBackups] = useState<Backups | null>(null)
  useEffect(() => {
    let gone = false
    let timer: ReturnType<typeof setTimeout> | undefined
    const look = async () => {
      const now = await api.backups().catch(() => null) // the last answer stays; the page says elsewhere that the node is gone
      if (gone) return
      if (now !== null) setBackups(now)
      if (expected || now?.running !== undefined) timer = setTimeout(() => void look(), LOOK_MS)
    }
    void look()
    return () => {
      gone = true
      clearTimeout(timer)
    }
  }, [api, changes, expected])
  return backups
}
