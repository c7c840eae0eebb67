import { shared } from '../ui/shared'

/** What the first screen's dialog for restoring an account begins with, such as a link that was opened; null while it is closed. */
export const restoring = shared<string | null>(null)
