import { DirectionProvider } from '@base-ui/react/direction-provider'
import { Tabs } from '@base-ui/react/tabs'
import { useState } from 'react'
import { Tile } from '../files/Album'
import { FileLine } from '../files/MessageFiles'
import { useSeen } from '../files/useSeen'
import { Viewer } from '../files/Viewer'
import { ImportedMark } from '../imports/ImportedMark'
import { usePersonName, useSession } from '../state/context'
import { addressOf } from '../text/address'
import { harmlessText } from '../text/harmless'
import { shortTime } from '../text/time'
import { Button, IconButton } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Icon } from '../ui/Icon'
import { OutsideLink } from '../ui/OutsideLink'
import { ProblemText } from '../ui/ProblemText'
import { currentDirection, locale, t, type Text } from '../words/words'
import type { GalleryItem, GalleryKind } from './types'
import { useCaption } from './useCaption'
import { keyOf, useGallery } from './useGallery'

const PARTS: { kind: GalleryKind; title: Text; empty: Text }[] = [
  { kind: 'media', title: 'Media', empty: 'No photos or videos in this chat.' },
  { kind: 'files', title: 'Files', empty: 'No files in this chat.' },
  { kind: 'voice', title: 'Voice', empty: 'No voice messages in this chat.' },
  { kind: 'links', title: 'Links', empty: 'No links in this chat.' },
]

/** A preview of so many characters of base64 is sharp enough for a tile. Those of large albums are smaller. */
const SHARP_PREVIEW = 3000

interface ItemsProps {
  chat: string
  items: readonly GalleryItem[]
  onJump: (item: GalleryItem) => void
}

/** Divides items into runs of one month. */
function byMonth(items: readonly GalleryItem[]): { month: string; key: string; items: GalleryItem[] }[] {
  const format = new Intl.DateTimeFormat(locale(), { month: 'long', year: 'numeric' })
  const runs: ReturnType<typeof byMonth> = []
  for (const item of items) {
    const [month, run] = [format.format(new Date(item.sent_at)), runs.at(-1)]
    if (run?.month === month) run.items.push(item)
    else runs.push({ month, key: keyOf(item), items: [item] })
  }
  return runs
}

function Media({ chat, items, onJump }: ItemsProps) {
  const [opened, setOpened] = useState<string | null>(null)
  const at = items.findIndex((item) => keyOf(item) === opened)
  const shown = items[at]
  const said = useCaption(chat, shown)
  return (
    <>
      {byMonth(items).map((run) => (
        <div key={run.key}>
          <h3 className="gallery-month">{run.month}</h3>
          <div className="gallery-tiles">
            {run.items.map((item) => item.file !== undefined && (
              <Tile key={keyOf(item)} chat={chat} file={item.file} previewOnly={(item.file.preview?.length ?? 0) >= SHARP_PREVIEW} onOpen={() => setOpened(keyOf(item))} />
            ))}
          </div>
        </div>
      ))}
      <Viewer
        chat={chat} files={items.flatMap(({ file }) => file ?? [])} said={said} shown={shown === undefined ? null : at}
        onShow={(next) => setOpened(next === null || items[next] === undefined ? null : keyOf(items[next]))}
      >
        <Button icon="message" onClick={() => shown !== undefined && onJump(shown)}>{t('Show in the chat')}</Button>
      </Viewer>
    </>
  )
}

function Link({ link }: { link: string }) {
  const address = addressOf(harmlessText(link), link)
  return (
    <p className="gallery-link">
      <Icon name="link" />
      <bdi dir="ltr">{address === null ? harmlessText(link) : <OutsideLink href={address.href}>{address.text}</OutsideLink>}</bdi>
    </p>
  )
}

function Lines({ chat, items, onJump }: ItemsProps) {
  const nameOf = usePersonName()
  return (
    <ul className="gallery-lines">
      {items.map((item) => (
        <li key={keyOf(item)}>
          {item.file === undefined ? <Link link={item.link ?? ''} /> : <FileLine chat={chat} file={item.file} savable />}
          <IconButton label={t('Show in the chat')} icon="message" onClick={() => onJump(item)} />
          <p className="gallery-about"><bdi>{nameOf(item.author)}</bdi> · <time dateTime={item.sent_at}>{shortTime(item.sent_at, Date.now())}</time> <ImportedMark of={item} /></p>
        </li>
      ))}
    </ul>
  )
}

function Part({ chat, kind, empty, onJump }: Omit<ItemsProps, 'items'> & { kind: GalleryKind; empty: Text }) {
  const { items, next, loading, problem, more } = useGallery(chat, kind)
  const button = useSeen(more, next)
  const Items = kind === 'media' ? Media : Lines
  const isEmpty = problem === null && items.length === 0 && next === undefined
  return (
    <>
      {items.length > 0 && <Items chat={chat} items={items} onJump={onJump} />}
      <p role="status" className="gallery-status">{loading ? t('Loading…') : isEmpty && t(empty)}</p>
      {problem !== null && <ProblemText problem={problem} />}
      {(next !== undefined || problem !== null) && <Button ref={button} className="gallery-more" onClick={more}>{problem === null ? t('Show older ones') : t('Try again')}</Button>}
    </>
  )
}

/** The pictures and videos, files, voice messages and links of a chat. */
export function GalleryDialog({ chat, open, onClose }: { chat: string; open: boolean; onClose: () => void }) {
  const session = useSession()
  const jump = ({ message, position }: GalleryItem) => {
    onClose()
    session.showMessage(chat, message, position)
  }
  return (
    <Dialog open={open} onClose={onClose} title={t('Media, files and links')} first="[aria-selected=true]">
      <DirectionProvider direction={currentDirection()}>
        <Tabs.Root className="gallery" defaultValue="media">
          <Tabs.List className="gallery-tabs" activateOnFocus>
            {PARTS.map(({ kind, title }) => <Tabs.Tab key={kind} value={kind}>{t(title)}</Tabs.Tab>)}
          </Tabs.List>
          {PARTS.map(({ kind, empty }) => (
            <Tabs.Panel key={kind} value={kind} className="gallery-part"><Part chat={chat} kind={kind} empty={empty} onJump={jump} /></Tabs.Panel>
          ))}
        </Tabs.Root>
      </DirectionProvider>
    </Dialog>
  )
}
