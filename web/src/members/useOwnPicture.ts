import { useEffect } from 'react'
import { useSession, useStore } from '../state/context'
import type { Session } from '../state/session'

export const readNode = async (session: Session) => session.store.dispatch({ type: 'node', node: await session.api.node() })

/** Learns of a picture that was chosen in the shell, another tab or on another device: the chats then show another one than the page knows. */
export function useOwnPicture(): void {
  const session = useSession()
  const others = useStore((state) => {
    const { account, picture = '' } = state.node ?? {}
    const own = Object.values(state.rooms).flatMap(({ chat }) => chat.members.filter((member) => member.account === account))
    return own.map((member) => member.picture ?? '').filter((hash) => hash !== picture).map((hash) => `${hash},`).join('')
  })
  useEffect(() => {
    if (others !== '') readNode(session).catch(() => undefined) // a new connection reads it too
  }, [session, others])
}
