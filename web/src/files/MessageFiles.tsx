import type { ChatFile } from '../api/types'
import { useStore } from '../state/context'
import { harmlessFileName } from '../text/harmless'
import { IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { problemText } from '../words/fromNode'
import { t } from '../words/words'
import { Album } from './Album'
import { AtRisk } from './Copies'
import { fileLabel, isPicture, isVideo } from './kinds'
import { isAwaited } from './Original'
import { Playing } from './Playing'
import { sizeText } from './size'
import { type Loaded, save, useFile } from './useFile'
import type { Said } from './Viewer'
import { VoicePlayer } from './VoicePlayer'
import { Waits } from './Waits'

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
  return <Playing file={file} url={loaded.url} />
}

interface FileLineProps {
  chat: string
  file: ChatFile
  /** A voice message can be saved, and not only if it cannot be played. */
  savable?: boolean
}

/** A voice message, or any other file as a line. One that cannot be read now has no button, and says when it arrives. */
export function FileLine(props: FileLineProps) {
  const { chat, file } = props
  if (!isAwaited(file)) return <ReadableLine {...props} />
  return (
    <div className="file">
      <Icon name="clock" />
      <span className="file-name">
        <bdi>{file.voice === true ? fileLabel(file) : harmlessFileName(file.name)}</bdi>
        {file.voice !== true && <span className="file-size">{sizeText(file.size)}</span>}
      </span>
      <Waits chat={chat} files={[file]} />
    </div>
  )
}

function ReadableLine({ chat, file, savable = false }: FileLineProps) {
  const loaded = useFile(chat, file)
  const saving = <Saving file={file} loaded={loaded} />
  const plays = /^(audio|video)\//u.test(file.type)
  return (
    <div className="file">
      {file.voice === true ? (
        <>
          <VoicePlayer sound={file} source={loaded} instead={savable ? null : saving} />
          {savable && saving}
        </>
      ) : (
        <>
          {plays ? <Player file={file} loaded={loaded} /> : <Icon name="file" />}
          <span className="file-name"><bdi>{harmlessFileName(file.name)}</bdi><span className="file-size">{sizeText(file.size)}</span></span>
          {saving}
        </>
      )}
      <Waits chat={chat} files={[file]} />
      {loaded.problem !== null && <p className="file-problem" role="status">{problemText(loaded.problem)}</p>}
    </div>
  )
}

const isInAlbum = (file: ChatFile) => isPicture(file) || (isVideo(file) && file.preview !== undefined)

interface MessageFilesProps {
  chat: string
  files: readonly ChatFile[]
  members: number
  sentAt?: string
  /** Their message, for the viewer. */
  said?: Said
}

/** The files of a message. */
export function MessageFiles({ chat, files, members, sentAt = '', said }: MessageFilesProps) {
  // Nobody tells a former member who keeps a file.
  const isOut = useStore(({ rooms: { [chat]: room } }) => room?.chat.phase === 'left' || room?.chat.phase === 'removed')
  const album = files.filter(isInAlbum)
  const waiting = files.some(({ waits }) => waits !== undefined)
  return (
    <div className="message-file">
      {album.length > 0 && <Album chat={chat} files={album} said={said} />}
      <Waits chat={chat} files={album} />
      {files.filter((file) => !isInAlbum(file)).map((file) => <FileLine key={file.id} chat={chat} file={file} />)}
      {files.some(({ dropped }) => dropped === true) && <p className="file-original">{t('Removed from this device to make room')}</p>}
      {!waiting && !isOut && <AtRisk files={files} members={members} sentAt={sentAt} />}
    </div>
  )
}
