import { useEffect, useRef, useState } from 'react'
import type { ChatFile } from '../api/types'
import { harmlessFileName } from '../text/harmless'
import { IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { fromNode } from '../words/fromNode'
import { t } from '../words/words'
import { SMALL, sizeText } from './size'
import { type Loaded, previewOf, save, useFile } from './useFile'
import { Viewer } from './Viewer'

/** Calls `seen` once, when the element first comes into view. */
function useSeen(seen: () => void) {
  const element = useRef<HTMLButtonElement>(null)
  const call = useRef(seen)
  call.current = seen
  useEffect(() => {
    if (element.current === null || typeof IntersectionObserver === 'undefined') return undefined
    const observer = new IntersectionObserver((entries) => {
      if (!entries.some((entry) => entry.isIntersecting)) return
      observer.disconnect()
      call.current()
    })
    observer.observe(element.current)
    return () => observer.disconnect()
  }, [])
  return element
}

function Picture({ chat, file, onOpen }: { chat: string; file: ChatFile; onOpen: () => void }) {
  const loaded = useFile(chat, file)
  const button = useSeen(() => void (file.size <= SMALL && loaded.load()))
  const source = loaded.url ?? previewOf(file)
  return (
    <button ref={button} type="button" className="file-picture" aria-label={t('Open picture {name}', { name: harmlessFileName(file.name) })} onClick={onOpen}>
      {source === undefined ? <Icon name="picture" /> : <img src={source} width={file.width} height={file.height} alt="" />}
    </button>
  )
}

/** One picture, or a grid of them. All open in one viewer. */
function Pictures({ chat, files }: { chat: string; files: readonly ChatFile[] }) {
  const [shown, setShown] = useState<number | null>(null)
  return (
    <div className={files.length === 1 ? undefined : files.length === 2 || files.length === 4 ? 'album album-pairs' : 'album'}>
      {files.map((file, at) => <Picture key={file.id} chat={chat} file={file} onOpen={() => setShown(at)} />)}
      <Viewer chat={chat} files={files} shown={shown} onShow={setShown} />
    </div>
  )
}

/** The buttons and the progress of a file that can be saved. */
function Saving({ file, loaded }: { file: ChatFile; loaded: Loaded }) {
  const name = harmlessFileName(file.name)
  const start = async () => {
    const url = await loaded.load()
    if (url !== null) save(url, file.save_as ?? file.name)
  }
  if (loaded.progress === null) return <IconButton label={t('Save {name}', { name })} icon="down" onClick={() => void start()} />
  return (
    <>
      <progress value={loaded.progress} aria-label={t('Loading {name}', { name })} />
      <IconButton label={t('Stop loading {name}', { name })} icon="close" onClick={loaded.stop} />
    </>
  )
}

/** Sound and films play once they are loaded. */
function Player({ file, loaded }: { file: ChatFile; loaded: Loaded }) {
  if (loaded.url === null) return <IconButton label={t('Play {name}', { name: harmlessFileName(file.name) })} icon="play" onClick={() => void loaded.load()} />
  const label = harmlessFileName(file.name)
  // There are no captions for what people record.
  // oxlint-disable-next-line jsx-a11y/media-has-caption
  return file.type.startsWith('audio/') ? <audio src={loaded.url} controls autoPlay aria-label={label} /> : <video src={loaded.url} controls autoPlay aria-label={label} />
}

function OtherFile({ chat, file }: { chat: string; file: ChatFile }) {
  const loaded = useFile(chat, file)
  const plays = /^(audio|video)\//u.test(file.type)
  return (
    <div className="file">
      {plays ? <Player file={file} loaded={loaded} /> : <Icon name="file" />}
      <span className="file-name"><bdi>{harmlessFileName(file.name)}</bdi><span className="file-size">{sizeText(file.size)}</span></span>
      <Saving file={file} loaded={loaded} />
      {loaded.problem !== null && <p className="file-problem" role="status">{fromNode(loaded.problem.title)}. {fromNode(loaded.problem.detail)}</p>}
    </div>
  )
}

/** Formats that browsers show without running anything in them. */
const isPicture = ({ type }: ChatFile) => /^image\/(?:png|jpeg|gif|webp|avif)$/u.test(type)

/** Says how many devices keep all files. */
function copiesText(files: readonly ChatFile[], members: number): string {
  const n = Math.min(...files.map(({ copies }) => copies))
  return files.every(({ keepers = 0 }) => keepers > 0) ? t('Kept by {n} of {members}, and by a keeper', { n, members }) : t('Kept by {n} of {members}', { n, members })
}

/** The files of a message, and how many devices keep all of them. */
export function MessageFiles({ chat, files, members }: { chat: string; files: readonly ChatFile[]; members: number }) {
  const pictures = files.filter(isPicture)
  return (
    <div className="message-file">
      {pictures.length > 0 && <Pictures chat={chat} files={pictures} />}
      {files.filter((file) => !isPicture(file)).map((file) => <OtherFile key={file.id} chat={chat} file={file} />)}
      {members > 1 && <p className="file-copies">{copiesText(files, members)}</p>}
    </div>
  )
}
