/** Parts of the page that are left out of its first load. */
import { type ComponentType, type FunctionComponent, type ReactNode, useEffect, useState } from 'react'
import { t } from '../words/words'
import { Boundary } from './Boundary'
import { Dialog } from './Dialog'

/** The pause before a part that has failed to load is requested again. */
export const RETRY_MS = 2_000

type Load<P> = () => Promise<ComponentType<P>>

/** A component that is fetched once, for all places that show it. */
class Part<P> {
  Loaded: ComponentType<P> | undefined
  readonly #load: Load<P>

  constructor(load: Load<P>) {
    this.#load = load
  }

  async fetch(): Promise<void> {
    this.Loaded = await this.#load()
  }
}

/** Fetches a part while it is needed, and retries until that succeeds. */
function usePart<P>(part: Part<P>, isNeeded: boolean) {
  const [{ Loaded, hasFailed }, setResult] = useState({ Loaded: part.Loaded, hasFailed: false })
  useEffect(() => {
    if (!isNeeded || Loaded !== undefined) return undefined
    let isOver = false
    let timer: ReturnType<typeof setTimeout> | undefined
    const attempt = async () => {
      await Promise.allSettled([part.fetch()])
      if (isOver) return
      setResult({ Loaded: part.Loaded, hasFailed: part.Loaded === undefined })
      if (part.Loaded === undefined) timer = setTimeout(attempt, RETRY_MS)
    }
    void attempt()
    return () => {
      isOver = true
      clearTimeout(timer)
    }
  }, [part, isNeeded, Loaded])
  return { Loaded, hasFailed }
}

function componentOf<P extends object>(part: Part<P>): FunctionComponent<P> {
  return function Later(props) {
    const { Loaded, hasFailed } = usePart(part, true)
    if (Loaded !== undefined) return <Boundary><Loaded {...props} /></Boundary>
    return hasFailed && <p className="failed-part" role="alert">{t('This part can’t be shown.')} {t('It appears when DeMes answers again.')}</p>
  }
}

/** Returns a component that loads another one when it is first shown. */
export function later<P extends object>(load: Load<P>): FunctionComponent<P> {
  return componentOf(new Part(load))
}

/** Renders its children from the first time that `when` is true. They stay mounted, so that a dialog can close and return the focus. */
export function Once({ when, children }: { when: boolean; children: ReactNode }) {
  const [wasNeeded, setWasNeeded] = useState(false)
  if (when && !wasNeeded) setWasNeeded(true)
  return wasNeeded ? children : null
}

/** Like `later`, for a dialog, which is not needed before it opens. While it fails to load, a dialog that says so takes its place. */
export function laterDialog<P extends { open: boolean; onClose: () => void }>(load: Load<P>): FunctionComponent<P> {
  const part = new Part(load)
  function LaterDialog(props: P) {
    const { open, onClose } = props
    const { Loaded, hasFailed } = usePart(part, open)
    if (Loaded !== undefined) return <Boundary><Loaded {...props} /></Boundary>
    return hasFailed && <Dialog open={open} onClose={onClose} title={t('This part can’t be shown.')}><p>{t('It appears when DeMes answers again.')}</p></Dialog>
  }
  return (props) => <Once when={props.open}><LaterDialog {...props} /></Once>
}

const preloads: { fetch: () => Promise<void> }[] = []

/** Like `later`, for a part that `preloadParts` fetches in advance. It then opens at once, loses no keystroke, and works while the node is stopped. */
export function soon<P extends object>(load: Load<P>): FunctionComponent<P> {
  const part = new Part(load)
  preloads.push(part)
  return componentOf(part)
}

/** Fetches all parts that were declared with `soon`. One that fails is requested again when it is shown. */
export async function preloadParts(): Promise<void> {
  await Promise.allSettled(preloads.map((part) => part.fetch()))
}
