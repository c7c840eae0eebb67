//go:build !darwin

package desktop

// FromBundle reports whether macOS has started the program as DeMes.app.
func FromBundle() bool { return false }

// BundleLink returns the link for which macOS has started the program. Other systems give it as an argument.
func (Folder) BundleLink(version string) string { return "" }
