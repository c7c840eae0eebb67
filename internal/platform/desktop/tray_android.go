package desktop

import "context"

// runTray has no tray to show, and its library does not compile for Android.
func runTray(context.Context, <-chan TrayView, TrayActions) {}
