package desktop

import "context"

// AwaitLogout returns true when the user's session ends, and false when the context does.
func AwaitLogout(ctx context.Context) bool { return awaitLogout(ctx) }
