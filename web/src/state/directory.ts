/** What people and chats are called. Names are compared across all chats, so that somebody has the same label everywhere. */
import type { Chat, Named } from '../api/types'
import { harmlessLine, harmlessName } from '../text/harmless'
import { Namesakes } from '../text/namesakes'
import { t } from '../words/words'
import { accountOf, people } from './people'
import type { State } from './state'

type Rooms = State['rooms']
type Entry = readonly [id: string, name: string]

/** Compares names again only when they have changed: the rooms change with every message. */
function remembered(entries: (rooms: Rooms) => Entry[]): (rooms: Rooms) => Namesakes {
  let last = { chats: [] as Chat[], rooms: {} as Rooms, key: '[]', namesakes: new Namesakes([]) }
  return (rooms) => {
    if (rooms === last.rooms) return last.namesakes
    const chats = Object.values(rooms).map((room) => room.chat)
    const same = chats.length === last.chats.length && chats.every((chat, at) => chat === last.chats[at])
    const key = same ? last.key : JSON.stringify(entries(rooms))
    last = { chats, rooms, key, namesakes: key === last.key ? last.namesakes : new Namesakes(JSON.parse(key) as Entry[]) }
    return last.namesakes
  }
}

/** Everybody who is in one of the user's chats, or invited to it. */
export const everybody = remembered((rooms) => {
  const all = Object.values(rooms).flatMap(({ chat }): Named[][] => [chat.members, chat.invited ?? []]).flat()
  return [...new Map(all.map(({ account, name }) => [account + name, [account, name] as const])).values()]
})

/** The people after whom a chat without a title is called. */
function namesOf(chat: Chat): Named[] {
  const own = accountOf(chat, chat.me)
  const others = people(chat, chat.me).filter(({ account }) => account !== own).map(({ primary }) => primary)
  return others.length > 0 ? others : (chat.invited ?? [])
}

const ownTitles = new WeakMap<Chat, { known: Namesakes; title: string }>()

function ownTitle(known: Namesakes, chat: Chat): string {
  if (chat.notes === true) return t('Note to self')
  if (chat.empty === true) return t('Empty chat')
  const kept = ownTitles.get(chat)
  if (kept?.known === known) return kept.title
  const named = chat.untitled === true ? namesOf(chat) : []
  const tagged = named.some(({ account, name }) => known.tag(account, name) !== '')
  const title = tagged ? named.map(({ account, name }) => known.label(account, name)).join(', ') : harmlessName(chat.title)
  ownTitles.set(chat, { known, title })
  return title
}

/** Without its dots, the tag of a person counts as a part of the title. */
const comparable = (title: string) => title.replaceAll('·', ' ')

/** Whether a chat is an invitation to a new start of another, from one of its members. */
function replaces({ request, anew }: Chat, old: Chat | undefined): boolean {
  const isAboutOld = request !== undefined && old?.phase === 'live' && anew?.chat === old.id
  return isAboutOld && old.members.some(({ account }) => account === request.account)
}

/** Returns the invitation to a new start of a group, if the user has not answered it. */
export const invitationAnew = (rooms: Rooms, old: Chat) => Object.values(rooms).find(({ chat }) => replaces(chat, old))?.chat

/** A group that has started anew has the title of its successor. The one that the user does not write in is marked. */
function markedTitle(rooms: Rooms, chat: Chat): string {
  const title = ownTitle(everybody(rooms), chat)
  if (chat.successor !== undefined) return t('{title} (old)', { title })
  return replaces(chat, rooms[chat.anew?.chat ?? '']?.chat) ? t('{title} (new)', { title }) : title
}

const allTitles = remembered((rooms) => Object.values(rooms).map(({ chat }) => [chat.id, comparable(markedTitle(rooms, chat))]))

/** Returns the title to show for a chat. */
export function chatTitle(rooms: Rooms, chat: Chat): string {
  const title = markedTitle(rooms, chat)
  return title + allTitles(rooms).tag(chat.id, comparable(title))
}

/** Like `chatTitle`, but a long title is not cut. */
export function wholeTitle(rooms: Rooms, chat: Chat): string {
  const whole = harmlessLine(chat.title)
  const isNamed = chat.untitled !== true && whole !== ''
  return isNamed ? chatTitle(rooms, chat).replace(harmlessName(chat.title), () => whole) : chatTitle(rooms, chat)
}

/** Returns the titles of the chats that the user shares with a person. */
export function sharedChats(rooms: Rooms, account: string): string[] {
  const shared = Object.values(rooms).filter(({ chat }) => chat.untitled !== true && chat.notes !== true && chat.members.some((member) => member.account === account))
  return shared.map(({ chat }) => chatTitle(rooms, chat))
}
