import { useEffect, useRef } from 'react'
import type { ChatFile } from '../api/types'
import { harmlessFileName } from '../text/harmless'
import { Button, IconButton } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { fromNode } from '../words/fromNode'
import { t, inSentence } from '../words/words'
import { sizeText } from './size'
import { previewOf, save, useFile } from './useFile'

function Shown({ chat, file }: { chat: string; file: ChatFile }) {
  const { url, progress, problem, load } = useFile(chat, file)
  useEffect(() => void load(), [load])
  const name = harmlessFileName(file.name)
  const source = url ?? previewOf(file)
  return (
    <>
      {source !== undefined && <img className="viewer-picture" src={source} width={file.width} height={file.height} alt={name} />}
      {progress !== null && <progress value={progress} aria-label={t('Loading {name}', { name })} />}
      {problem !== null && <p role="status" className="file-problem">{fromNode(problem.title)}. {fromNode(problem.detail)}</p>}
      <Button icon="down" disabled={url === null} onClick={() => url !== null && save(url, file.save_as ?? file.name)}>{t('Save')} ({sizeText(file.size)})</Button>
    </>
  )
}

interface ViewerProps {
  chat: string
  files: readonly ChatFile[]
  /** The number of the picture that is shown; null if the viewer is closed. */
  shown: number | null
  onShow: (next: number | null) => void
}

/** Shows the pictures of a message as large as the window allows. The arrow keys turn the pages. */
export function Viewer({ chat, files, shown, onShow }: ViewerProps) {
  const last = useRef(0) // stays while the viewer closes
  if (shown !== null) last.current = shown
  const file = files[last.current]
  const turn = (by: number) => onShow((last.current + by + files.length) % files.length)
  useEffect(() => {
    if (shown === null || files.length < 2) return undefined
    const pressed = (event: KeyboardEvent) => {
      const by = event.key === 'ArrowRight' ? 1 : event.key === 'ArrowLeft' ? -1 : 0
      if (by !== 0) turn(document.documentElement.dir === 'rtl' ? -by : by)
    }
    addEventListener('keydown', pressed, true) // the dialog keeps keys to itself
    return () => removeEventListener('keydown', pressed, true)
  })
  if (file === undefined) return null
  return (
    <Dialog open={shown !== null} onClose={() => onShow(null)} title={inSentence(harmlessFileName(file.name))} shape="picture">
      <Shown key={file.id} chat={chat} file={file} />
      {files.length > 1 && (
        <div className="viewer-pages">
          <IconButton label={t('Previous picture')} keys="←" icon="back" onClick={() => turn(-1)} />
          <span role="status">{t('{n} of {limit}', { n: last.current + 1, limit: files.length })}</span>
          <IconButton label={t('Next picture')} keys="→" icon="next" onClick={() => turn(1)} />
        </div>
      )}
    </Dialog>
  )
}
