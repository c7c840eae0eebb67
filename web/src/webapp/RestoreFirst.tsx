import { useState } from 'react'
import { useStore } from '../state/context'
import { RestoreDialog } from '../welcome/RestoreDialog'
import { hasMoveLink } from './moveLink'

/** Opens the dialog for restoring an account as soon as the node is ready. */
export function RestoreFirst() {
  const [closed, setClosed] = useState(false)
  const [link] = useState(hasMoveLink(location.hash) ? location.href : '')
  const isReady = useStore((state) => state.gate.kind === 'ready')
  return <RestoreDialog begin={isReady && !closed ? link : null} onClose={() => setClosed(true)} />
}
