//go:build !linux

package keystore

func getAnywhere(_, _ string) (string, error) { return "", ErrNotInKeychain }

func deleteEverywhere(_, _ string) error { return ErrNotInKeychain }
