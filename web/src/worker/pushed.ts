/** What the node pushes: `notification` in internal/notify/push. */
export interface Pushed {
  chat?: string
  title?: string
  body?: string
  lang?: string
  silent?: boolean
  /** Replaces the notification that has it. Default: the chat. */
  tag?: string
}
