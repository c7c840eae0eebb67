import { useEffect, useState } from 'react'
import type { Import } from '../api/imports'
import { problemOf } from '../api/request'
import type { Problem } from '../api/types'
import { useSession, useStore } from '../state/context'
import type { Room } from '../state/state'
import { shared } from '../ui/shared'
import { carriesImport } from './kinds'

/** An import that is not on this device yet, or a list that did not come, is asked for again after this time. */
const AGAIN_MS = 15_000

/** Counts what this page has done to imports. The node has no event for that. */
export const importChanges = shared(0)
export const importsChanged = () => importChanges.set(importChanges.get() + 1)

/** Returns a text that changes when a shared import comes, arrives or goes. */
function carriers(room: Room | undefined): string {
  if (room === undefined) return ''
  const all = [...room.messages, ...(room.last === null ? [] : [room.last])].filter(carriesImport)
  return [room.chat.cleared, room.chat.members.filter((member) => member.blocked).length, ...all.map(({ id, files }) => `${id} ${files?.[0]?.here}`)].join()
}

interface Listed {
  /** Null until they are known. */
  imports: Import[] | null
  problem: Problem | null
}

/** Returns the imports of a chat, the oldest first. It requests them only while they are needed. */
export function useImports(chat: string, isNeeded: boolean): Listed {
  const session = useSession()
  const [listed, setListed] = useState<Listed>({ imports: null, problem: null })
  const changes = importChanges.useValue()
  const news = useStore((state) => `${state.connection} ${state.erasures} ${carriers(state.rooms[chat])}`)
  useEffect(() => {
    if (!isNeeded) return undefined
    let over = false
    let again: ReturnType<typeof setTimeout> | undefined
    const load = async () => {
      let complete = false
      try {
        const imports = await session.api.imports.list(chat)
        complete = !imports.some(({ problem }) => problem?.code === 'unreachable')
        if (!over) setListed({ imports, problem: null })
      } catch (error) {
        if (!over) setListed(({ imports }) => ({ imports, problem: problemOf(error) }))
      }
      if (!over && !complete) again = setTimeout(() => void load(), AGAIN_MS)
    }
    void load()
    return () => {
      over = true
      clearTimeout(again)
    }
  }, [session, chat, isNeeded, changes, news])
  return listed
}
