import { useCallback, useEffect, useRef, useState } from 'react'
import { problemOf } from '../api/request'
import type { ChatFile, Problem } from '../api/types'
import { saveFile } from '../save/save'
import { useSession } from '../state/context'

/** A file that the page reads. `url` leads to its content, which only this page can see. */
export interface Loaded {
  url: string | null
  content?: Blob
  /** From 0 to 1; null while nothing is read. */
  progress: number | null
  problem: Problem | null
  load: () => Promise<string | null>
  stop: () => void
}

/** The contents, by address: the page's policy does not let it fetch a blob. */
const contents = new Map<string, Blob>()

const IDLE = { url: null, progress: null, problem: null }

export function useFile(chat: string, file: ChatFile): Loaded {
  const session = useSession()
  const [state, setState] = useState<Pick<Loaded, 'url' | 'progress' | 'problem'>>(IDLE)
  const reading = useRef<AbortController>(null)
  const made = useRef<string>(null)
  useEffect(() => () => {
    reading.current?.abort()
    if (made.current === null) return
    URL.revokeObjectURL(made.current)
    contents.delete(made.current)
  }, [])
  useEffect(() => setState((before) => (before.problem === null ? before : IDLE)), [file.here]) // an error is outdated once the file has come
  const load = useCallback(async () => {
    if (made.current !== null) return made.current
    reading.current?.abort()
    const control = new AbortController()
    reading.current = control
    setState({ ...IDLE, progress: 0 })
    try {
      const blob = await session.api.readFile(chat, file, (progress) => setState({ ...IDLE, progress }), control.signal)
      made.current = URL.createObjectURL(blob)
      contents.set(made.current, blob)
      setState({ ...IDLE, url: made.current })
      return made.current
    } catch (error) {
      setState(control.signal.aborted ? IDLE : { ...IDLE, problem: problemOf(error) })
      return null
    }
  }, [session, chat, file])
  return { ...state, content: contents.get(state.url ?? ''), load, stop: () => reading.current?.abort() }
}

const formatOf = (preview: string) => (preview.startsWith('/9j/') ? 'jpeg' : 'webp')

/** Returns the small picture in the message, which is there before the file is. */
export function previewOf({ preview }: ChatFile): string | undefined {
  if (preview === undefined) return undefined
  return `data:image/${formatOf(preview)};base64,${preview}`
}

/** Saves a loaded file under its name. */
export function save(url: string, name: string): void {
  const content = contents.get(url)
  if (content !== undefined) void saveFile(name, content)
}

/** Lets the browser save the preview of a file whose original is not here. */
export function savePreview({ preview = '', name, save_as: legal = name }: ChatFile): void {
  const format = formatOf(preview)
  const content = new Blob([Uint8Array.from(atob(preview), (letter) => letter.charCodeAt(0))], { type: `image/${format}` })
  void saveFile(`${legal.replace(/\.\w+$/u, '')}.preview.${format}`, content)
}
