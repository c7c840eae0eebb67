/** Puts into words what the node says that files wait for. */
import { useEffect } from 'react'
import type { Chat, ChatFile } from '../api/types'
import { usePersonName, useStore } from '../state/context'
import { can, carriesLargeFiles } from '../state/capabilities'
import { keepScreenOn } from '../ui/screenLock'
import { t, type Text } from '../words/words'
import { isPicture } from './kinds'
import { isMailOnly, LeftOut } from './LeftOut'
import { isOnlyPreview } from './Original'

/** Of several files, the one whose wait comes first here is told. */
const ORDER = ['posting', 'later', 'tomorrow', 'mailbox', 'connection'] as const

/** Of several files, the state that comes first here is told. */
const SERVER_WORDS: [ChatFile['server'], Text][] = [
  ['full', 'The server is full. Others get this file only while a device that has it is online'],
  ['waiting', 'Goes to the server when you can connect'],
  ['uploading', 'Uploading to the server. Keep DeMes open'],
  ['stored', 'Stored on the server'],
]

function sentWait({ waits, reduced, posted_percent: percent }: ChatFile): string {
  if (waits === 'posting' && percent !== undefined) return t('The mailbox has {percent}% of it', { percent })
  if (waits === 'posting') return t('Not in the mailbox yet')
  if (waits === 'tomorrow') return t('Goes out tomorrow: today’s limit for the mailbox is reached')
  if (waits === 'later') return t('Goes out in a few days: the mailbox has a daily limit')
  return reduced === undefined ? t('Too large for the mailbox. Goes out when you can connect') : t('Sent as a smaller copy. The original follows when you can connect')
}

function arrival(file: ChatFile, name: string | undefined): string {
  if (file.waits === 'mailbox') return name === undefined ? t('Arrives by mailbox, or when a device that has it can connect') : t('Arrives by mailbox, or when you and {name} can connect', { name })
  if (isOnlyPreview(file) || file.reduced?.here === true) {
    return name === undefined ? t('The original arrives when a device that has it can connect') : t('The original arrives when you and {name} can connect', { name })
  }
  return name === undefined ? t('Arrives when a device that has it can connect') : t('Arrives when you and {name} can connect', { name })
}

/** The words where one side is a browser without links; null if the usual ones promise no connection. */
function withoutConnections({ waits, here, reduced }: ChatFile): string | null {
  if (waits === 'mailbox') return t('Arrives by mailbox')
  if (waits !== 'connection') return null
  if (here && reduced !== undefined) return t('Sent as a smaller copy')
  return reduced?.here === true ? t('A smaller copy') : t('Too large or too old for the mailbox. Ask for a new or smaller one')
}

/** Whether all that lack a photo of which the user has sent a reduced copy are browsers that only mail reaches. */
function concernsOnlyBrowsers(chat: Chat | undefined, { here, reduced, lacked_by: lacking }: ChatFile): boolean {
  const others = chat?.members.filter(({ device }) => device !== chat.me && lacking?.includes(device) !== false) ?? []
  return here && reduced !== undefined && others.length > 0 && others.every(isMailOnly)
}

/** The browser app's node uploads from this page, so it would pause with the screen. */
function useScreenOnWhileUploading(files: readonly ChatFile[]): void {
  const isUploading = useStore((state) => !can(state, 'connections')) && files.some(({ server }) => server === 'uploading')
  useEffect(() => (isUploading ? keepScreenOn() : undefined), [isUploading])
}

/** One line for all the files; nothing if none waits. */
export function WaitLine({ chat, files }: { chat: string; files: readonly ChatFile[] }) {
  useScreenOnWhileUploading(files)
  const devices = useStore((state) => state.rooms[chat]?.chat.members.filter(({ keeper }) => !keeper).length ?? 0)
  const lacked = files.filter(({ copies, server }) => copies < devices || server !== 'stored')
  const [atServer, words] = SERVER_WORDS.find(([state]) => lacked.some(({ server }) => server === state)) ?? []
  const othersWait = files.some(({ waits, server }) => waits !== undefined && server === undefined)
  if (words !== undefined && (atServer !== 'stored' || !othersWait)) return <p className="file-original" dir="auto">{t(words)}</p>
  const uncopiedFirst = [...files.filter(({ here, reduced }) => here && reduced === undefined), ...files] // one photo's copy says nothing of the others
  const file = ORDER.flatMap((wait) => (wait === 'connection' ? uncopiedFirst : files).filter(({ waits }) => waits === wait))[0]
  const large = files.find(({ lacked_by: lacking, reduced }) => lacking !== undefined && reduced === undefined)
  if (large !== undefined && file?.waits === 'connection') return <LeftOut chat={chat} size={large.size} among={large.lacked_by} lacksCopy={isPicture(large)} />
  return file === undefined ? null : <Wait chat={chat} file={file} />
}

function Wait({ chat: id, file }: { chat: string; file: ChatFile }) {
  const nameOf = usePersonName()
  const holder = file.waits === 'connection' ? file.waits_for?.device : undefined
  const isCutOff = useStore(({ rooms }) => holder !== undefined && Object.values(rooms).some(({ chat }) => chat.members.some((member) => member.device === holder && member.unreachable === true)))
  const canConnect = useStore((state) => carriesLargeFiles(state, state.rooms[id]?.chat))
  const isForBrowsers = useStore(({ rooms }) => concernsOnlyBrowsers(rooms[id]?.chat, file))
  const promise = file.here ? sentWait(file) : arrival(file, file.waits_for && nameOf(file.waits_for))
  const words = (canConnect && !isForBrowsers ? null : withoutConnections(file)) ?? promise
  return <p className="file-original" dir="auto">{isCutOff ? `${words}. ${t('That needs another network, or a server.')}` : words}</p>
}
