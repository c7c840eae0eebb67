/** The pictures and videos of a message. Their space follows from what the message says, so nothing moves when they load. */
import { type CSSProperties, useState } from 'react'
import type { ChatFile } from '../api/types'
import { useStore } from '../state/context'
import { harmlessFileName } from '../text/harmless'
import { Icon } from '../ui/Icon'
import { Once, soon } from '../ui/later'
import { t } from '../words/words'
import { isVideo, lengthText } from './kinds'
import { isAwaited, reducedOr } from './Original'
import { SMALL } from './size'
import { previewOf, useFile } from './useFile'
import { usePicture } from './usePicture'
import { useSeen } from './useSeen'
import type { Said } from './Viewer'

const Viewer = soon(async () => (await import('./Viewer')).Viewer)

interface TileProps {
  chat: string
  file: ChatFile
  /** The preview is sharp enough: the file is not loaded. */
  previewOnly?: boolean
  className?: string
  style?: CSSProperties
  onOpen: () => void
}

/** A picture, or the first frame of a video, that opens in the viewer. */
export function Tile(props: TileProps) {
  const file = reducedOr(props.file)
  return <FileTile key={file.id} {...props} file={file} />
}

function FileTile({ chat, file, previewOnly = false, className = '', style, onOpen }: TileProps) {
  const loaded = useFile(chat, file)
  const video = isVideo(file)
  const connection = useStore((state) => state.connection) // what failed without the node is tried again
  const awaited = isAwaited(file) // asking in vain would hold one of the browser's few connections
  const wanted = !previewOnly && !video && !awaited && file.dropped !== true && file.size <= SMALL
  const button = useSeen(() => void (wanted && loaded.progress === null && loaded.load()), `${connection} ${awaited} ${file.here}`)
  const [broken, setBroken] = useState<readonly string[]>([])
  const preview = usePicture('preview', previewOf(file)) ?? undefined
  const whole = usePicture('tile', loaded.url, loaded.content) ?? undefined
  const source = [whole, preview].find((each) => each !== undefined && !broken.includes(each))
  // A large photo takes a moment to decode. A JPEG is opaque, so its preview can stay behind it.
  const behind = preview === undefined || file.type !== 'image/jpeg' ? undefined : { background: `center / cover url("${preview}")` }
  const name = harmlessFileName(file.name)
  const length = file.duration_ms === undefined ? '' : lengthText(file.duration_ms)
  return (
    <button ref={button} type="button" className={`file-picture ${className}`} style={style} aria-label={video ? `${t('Play {name}', { name })} ${length}`.trim() : t('Open picture {name}', { name })} onClick={onOpen}>
      {source === undefined
        ? <Icon name={video ? 'play' : 'picture'} />
        : <img src={source} width={file.width} height={file.height} style={behind} alt="" decoding="async" onError={() => setBroken([...broken, source])} />}
      {video && <span className="tile-length" dir="ltr"><Icon name="play" />{length}</span>}
    </button>
  )
}

/** Returns how many pictures each row of an album has, so that all rows are full. */
export function albumRows(count: number): number[] {
  if (count <= 3) return count === 3 ? [1, 2] : [count]
  const pairs = (3 - (count % 3)) % 3
  return [...Array<number>(pairs).fill(2), ...Array<number>((count - 2 * pairs) / 3).fill(3)]
}

/** A single picture is cropped to between these shapes, as width by height. */
const [TALLEST, WIDEST] = [0.5, 3]

/** Returns the shape of a single picture; nothing if its sender has not measured it. */
function shapeOf({ width, height }: ChatFile): CSSProperties | undefined {
  if (width === undefined || height === undefined) return undefined
  return { '--ratio': Math.min(WIDEST, Math.max(TALLEST, width / height)), '--natural': `${width}px` } as CSSProperties
}

/** One picture, or a grid of them. All open in one viewer. */
export function Album({ chat, files, said }: { chat: string; files: readonly ChatFile[]; said?: Said | undefined }) {
  const [shown, setShown] = useState<number | null>(null)
  const inRow = albumRows(files.length).flatMap((count) => Array<number>(count).fill(count))
  const alone = files.length === 1
  return (
    <div className={alone ? 'picture-alone' : 'album'}>
      {files.map((file, at) => (
        <Tile
          key={file.id} chat={chat} file={file} onOpen={() => setShown(at)} style={alone ? shapeOf(file) : undefined}
          className={alone ? '' : `one-of-${inRow[at]}`}
        />
      ))}
      <Once when={shown !== null}><Viewer chat={chat} files={files} said={said} shown={shown} onShow={setShown} /></Once>
    </div>
  )
}
