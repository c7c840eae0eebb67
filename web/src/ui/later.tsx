/** Parts of the page that are left out of its first load. */
import { type ComponentType, type FunctionComponent, type ReactNode, Suspense, lazy, useState } from 'react'
import { Boundary } from './Boundary'

type Load<P> = () => Promise<ComponentType<P>>

/** Returns a component that loads another one when it is first shown. If that fails, *Try again* asks anew. */
export function later<P extends object>(load: Load<P>): FunctionComponent<P> {
  const attempt = (): ComponentType<P> => lazy(() => load().then((part) => ({ default: part }), (error: unknown) => {
    Part = attempt()
    throw error
  })) as ComponentType<P>
  let Part = attempt()
  const Latest = (props: P) => <Part {...props} />
  return (props) => <Boundary><Suspense><Latest {...props} /></Suspense></Boundary>
}

/** Renders its children from the first time that `when` is true. They stay mounted, so that a dialog can close and return the focus. */
export function Once({ when, children }: { when: boolean; children: ReactNode }) {
  const [wasNeeded, setWasNeeded] = useState(false)
  if (when && !wasNeeded) setWasNeeded(true)
  return wasNeeded ? children : null
}

/** Like `later`, for a dialog, which is not needed before it opens. */
export function laterDialog<P extends { open: boolean }>(load: Load<P>): FunctionComponent<P> {
  const Part = later(load)
  return (props) => <Once when={props.open}><Part {...props} /></Once>
}

const preloads: (() => Promise<void>)[] = []

/** Like `later`, for a part that `preloadParts` fetches in advance. It then opens at once, loses no keystroke, and works while the node is stopped. */
export function soon<P extends object>(load: Load<P>): FunctionComponent<P> {
  const OnDemand = later(load)
  let Preloaded: FunctionComponent<P> | undefined
  preloads.push(async () => {
    const Part = await load()
    Preloaded = (props) => <Boundary><Part {...props} /></Boundary>
  })
  return function Soon(props) {
    const [Part] = useState(() => Preloaded ?? OnDemand) // switching would discard the part's state
    return <Part {...props} />
  }
}

/** Fetches all parts that were declared with `soon`. One that fails is requested again when it is shown. */
export async function preloadParts(): Promise<void> {
  await Promise.allSettled(preloads.map((preload) => preload()))
}
