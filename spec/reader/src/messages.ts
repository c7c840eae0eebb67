// The parts of ../demes.proto that the reader uses. All bytes are lower-case hex, so + joins them and < compares them.
export type Hex = string

export interface Event { body: Hex; signature: Hex; payload: Hex }
export interface Mark { device: Hex; seq: bigint; hash: Hex }
export interface EventBody {
  chat: Hex; device: Hex; seq: bigint; prev: Hex; after: Mark[]; lamport: bigint
  kind: number; payload_hash: Hex; content_commit: Hex
}
export interface DeviceCert { version: number; account: Hex; device: Hex; n: bigint; signature: Hex }
export interface Signed { body: Hex; device: Hex; signature: Hex }
export interface Rank { device: Hex; score_us: bigint }
export interface RecordBody {
  chat: Hex; line: bigint; term: bigint
  host?: { council: Hex[] }; plan?: { ranks: Rank[] }; rules?: { rules: number }
}
export interface SettledEntry {
  term: bigint; log_ms: bigint; line: bigint; slot: bigint; event?: Event; record?: Signed; held?: Mark
}

export interface Found {
  format: number; title: string; suite: number; cert?: DeviceCert; name: string; nonce: Hex; mls: Hex; addresses: string[]
}
export interface Commit { epoch: bigint; changes: { add?: JoinRequest; remove?: Hex }[]; mls: Hex }
export interface JoinRequest { body: Hex; device_signature: Hex; invite_signature: Hex; chat: Hex; invite_key: Hex }
export interface JoinBody {
  chat: Hex; invite_key: Hex; cert?: DeviceCert; name: string; key_package_hash: Hex
  not_after_ms: bigint; addresses: string[]; replaces: Hex; keeper: boolean; prekey: boolean
}
export interface KeeperChange { add?: JoinRequest; remove?: Hex; new_addresses?: { device: Hex; addresses: string[] } }
export interface Settings { admins_invite: boolean; disappear_after_ms: bigint; copies: number }

export interface Instant { ms: bigint; index: bigint }
export interface Member {
  device: Hex; cert: DeviceCert; name: string; role: number; since_index: bigint; since_ms: bigint
  last_seq: bigint; last_hash: Hex; leaving: boolean; addresses: string[]; rejoined?: Instant
  history: boolean; shown_from: bigint; since_epoch: bigint
}
export interface Keeper { device: Hex; cert: DeviceCert; name: string; addresses: string[]; since_index: bigint; by: Hex }
export interface Gone { device: Hex; last_seq: bigint; last_hash: Hex; name: string; index: bigint; revoked: boolean; keeper: boolean }
export interface InviteState {
  invite_key: Hex; author: Hex; uses_left: number; not_after_ms: bigint; history: boolean; keeper: boolean
  by_setting: boolean; guest: Hex; guest_name: string; shown_from: bigint; position: bigint
  lasting: boolean; approval: boolean; decisions: Approval[]
}
export interface Approval { invite_key: Hex; request: Hex; admit: boolean }
export interface HistoryChoice { on: boolean; chosen_at: bigint }
export interface State {
  chat: Hex; format: number; suite: number; title: string; founder: Hex; line: bigint; term: bigint; host: Hex
  index: bigint; position: bigint; hash: Hex; log_ms: bigint; lamport: bigint; epoch: bigint; live: boolean
  members: Member[]; gone: Gone[]; invites: InviteState[]; plan: Rank[]; council: Hex[]; slot: bigint
  group: Hex; settings: Settings; refreshed?: Instant; keepers: Keeper[]; rules: number; history?: HistoryChoice
}

export interface Contact { device: Hex; addresses: string[]; name: string; packed_addresses: Hex; keeper: boolean; relays: string[] }
export interface Link { chat: Hex; account: Hex; secret: Hex; contacts: Contact[]; not_after_ms: bigint; suite: number; server_tag: string }

export interface Messages {
  Approval: Approval
  Commit: Commit
  Credential: { cert?: DeviceCert; signature: Hex }
  DeviceCert: DeviceCert
  Event: Event
  EventBody: EventBody
  Found: Found
  Handover: Signed
  HandoverBody: { chat: Hex; to: Hex }
  HeadBody: { chat: Hex }
  HistoryChoice: HistoryChoice
  Invite: { invite_key: Hex; uses: number; not_after_ms: bigint; history: boolean; keeper: boolean; by_setting: boolean; guest: Hex; guest_name: string; shown_from: bigint; lasting: boolean; approval: boolean }
  JoinBody: JoinBody
  JoinRequest: JoinRequest
  KeeperChange: KeeperChange
  Link: Link
  Message: { salt: Hex; content: Hex }
  MessageContent: { text: string; amend?: { react?: string } }
  Profile: { name: string; addresses: string[] }
  Record: Signed
  RecordBody: RecordBody
  Revoke: { invite_key: Hex }
  Role: { account: Hex; role: number }
  Settings: Settings
  SettledEntry: SettledEntry
  SignedHead: Signed
  Stand: Signed
  StandBody: { chat: Hex }
  State: State
  Voucher: { device: Hex; signature: Hex }
}
