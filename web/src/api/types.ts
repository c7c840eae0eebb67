/**
 * Short names for the types of the local API. `npm run types` generates them from the node's OpenAPI description. Ids are opaque
 * strings, times are RFC 3339 in UTC, latencies are milliseconds.
 */
import type { components } from '../api.gen'

type Schemas = components['schemas']

export type Account = Schemas['Account']
/** What the user has of an account that they used before. */
export type RestoreFrom = Schemas['RestoreInputBody']
/** The schedule of backups, and how the last one went. */
export type Backups = Schemas['Backup']
export type BackupSchedule = Schemas['BackupSchedule']
export type NewBackupSchedule = Schemas['ScheduleInputBody']
export type Lock = Schemas['Lock']
export type Safety = Schemas['Safety']
export type Device = Schemas['Peer']
/** A person, by account and name. */
export type Named = Schemas['Person']
/** A person whom the user has blocked. */
export type Blocked = Schemas['Blocked']
export type Node = Schemas['Node']
/** Whether the node starts with the computer. */
export type Desktop = Omit<Schemas['Desktop'], '$schema'>
/** How the node is connected, and who can reach it. */
export type Network = Schemas['Network']
export type NetworkSettings = Schemas['NetworkSettings']
export type NetworkChange = Partial<Pick<NetworkSettings, 'dht' | 'port_mapping' | 'mailboxes' | 'web_app'>>
/** Whether installed members wake this browser by Web Push. */
export type Wake = Schemas['Wake']
export type PushResult = Schemas['PushResult']
/** The relays at which a chat leaves messages for members who are offline. */
export type Server = Schemas['Server']
export type HomeServer = Schemas['HomeServer']
export type ServerRequest = Schemas['ServerRequest']
export type ServerAnswer = Schemas['ServerInputBody']['answer']
export type Mailbox = Schemas['Mailbox']
export type Relay = Schemas['Relay']
/** One of the user's own devices. `Device` is anybody's. */
export type OwnDevice = Schemas['Device']
export type Devices = Schemas['Devices']
export type PendingDevice = Schemas['PendingDevice']
/** A browser that stays signed in. */
export type Browser = Schemas['Browser']
export type Pairing = Schemas['Pairing']
export type PairingCode = Schemas['PairingCode']
/** The browsers that get Web Push. */
/** The sound of this device's notifications, and how much they show. */
export type NotifySettings = Schemas['NotifySettings']
export type NotifyOffer = Schemas['OfferInputBody']
export type Push = Schemas['Push']
export type PushSubscription = Schemas['PushSubscription']
export type NewSubscription = Schemas['SubscribeInputBody']
export type Progress = Schemas['Progress']
export type Chat = Schemas['Chat']
/** Members go on in another copy of a chat, and what brings the two together. */
export type Apart = Schemas['Apart']
/** All chats, and those that this new device is still rejoining. */
export type ChatList = Schemas['ChatsOutput']
export type ChatChange = Schemas['ChangeInputBody']
/** What the user keeps about a chat, the same in every browser: a draft, notifications, its place in the list. */
export type Desk = Schemas['Desk']
export type DeskChange = Schemas['DeskInputBody']
export type Keys = Schemas['Keys']
export type Settings = Schemas['Settings']
/** How much space files take on this device. */
export type Storage = Schemas['Storage']
export type DropFiles = Schemas['DropFiles']
export type DroppedFiles = Schemas['DroppedFiles']
export type DroppedFile = Schemas['DroppedFile']
export type Privacy = Schemas['Privacy']
export type Receipt = Schemas['Receipt']
export type Trace = Schemas['Trace']
export type TraceStep = Schemas['TraceStep']
export type Reaction = Schemas['Reaction']
export type Member = Schemas['Member']
export type Knock = Schemas['Knock']
export type Message = Schemas['Message']
/** A file that was sent to a chat. `File` is the browser's. */
export type ChatFile = Schemas['File']
export type LinkPreview = Schemas['LinkPreview']
export type Place = Schemas['Location']
export type MessageState = Message['state']
/** A part of a formatted message text. */
export type TextNode = Schemas['TextNode']
export type ThreadPage = Schemas['Thread']
export type MessagePage = Schemas['Page']
/** A line between the messages: who came or went, or what was changed. */
export type Change = Schemas['Change']
/** The last message of a chat, and the time that sorts the list of chats. */
export type Preview = Schemas['Preview']
export type Hit = Schemas['Hit']
/** A chat or an import that a search had to leave out. */
export type Skipped = Schemas['Skipped']
export interface Found<T> {
  hits: T[]
  skipped?: Skipped[] | undefined
}
/** Empty fields do not matter. */
export type SearchQuery = { q?: string; chat?: string; from?: string; since?: string; before?: string; files?: boolean; limit?: number }
export type Poll = Schemas['Poll']
export type NewPoll = Omit<Schemas['PollInputBody'], '$schema'>
/** A mini app in a message. */
export type App = Schemas['App']
/** What the copies of a mini app have told each other. */
export type AppUpdates = Schemas['AppUpdates']
export type AppRun = Omit<Schemas['RunOutput'], '$schema'>
export type NewUpdate = Omit<Schemas['UpdateInputBody'], '$schema'>
export type Invite = Schemas['Invite']
/** An invite link that still lets somebody in. */
export type OpenInvite = Schemas['OpenInvite']
export type Join = Schemas['Join']
export type JoinState = Join['state']
/** An event as the node sends it. The page expands `placed` at once: see ./brief.ts. */
export type BriefEvent = Schemas['LiveEvent']
export type LiveEvent = Exclude<BriefEvent, { type: 'placed' }>

/** An error in words for the user. `status` is missing if there was no answer. */
export type NodeSentence = Schemas['Sentence']
export type NodeValue = Schemas['Value']
export type Problem = Schemas['ProblemNote'] & { status?: number }

export type JoinTarget = { link: string } | { address: string }
