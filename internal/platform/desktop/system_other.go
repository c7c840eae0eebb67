//go:build !linux && !windows && !darwin

package desktop

import "errors"

func appBrowsers(func(string) string) []browser { return nil }

func alert(string, string) error { return errors.ErrUnsupported }

func (Autostart) isOn() bool { return false }

func (Autostart) set(bool) error { return errors.ErrUnsupported }

func systemLanguages() string { return "" }
