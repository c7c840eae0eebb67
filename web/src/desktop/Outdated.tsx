import { type ReactNode, useState } from 'react'
import { useStore } from '../state/context'
import type { State } from '../state/state'
import { storedAnswers } from '../state/storage'
import { later } from '../ui/later'

const UpdateHint = later(async () => (await import('./UpdateHint')).UpdateHint)

const isBehind = (state: State) => Object.values(state.rooms).some(({ chat }) => chat.members.some(({ release }) => release === 'newer'))

/** Says once for each version that a member has a newer one. Otherwise it shows its children. */
export function Outdated({ children }: { children?: ReactNode }) {
  const behind = useStore(isBehind)
  const question = useStore((state) => `update ${state.node?.version}`)
  const [answered, setAnswered] = useState('')
  if (!behind || answered === question || storedAnswers.get(question)) return children
  const done = () => {
    storedAnswers.set(question)
    setAnswered(question)
  }
  return <UpdateHint onDone={done} />
}
