/** What the node pushes: `notification` in internal/push. */
export interface Pushed {
  chat?: string
  title?: string
  body?: string
  lang?: string
  silent?: boolean
  /** The number for the app's icon. */
  badge?: number
  /** When the message was written, in Unix ms. Default: now. */
  sentAt?: number
  /** Other chats, whose notifications say nothing new any more. */
  read?: string[]
  /** A later push of its chat has come first. */
  isOvertaken?: boolean
}
