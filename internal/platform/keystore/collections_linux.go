package keystore

import (
	"github.com/godbus/dbus/v5"
	secrets "github.com/zalando/go-keyring/secret_service"
)

// A Secret Service has several collections. The library looks into one: "login", or else the
// default. That may not be the one that the key went into.

// getAnywhere reads a secret from whichever collection holds it.
func getAnywhere(service, name string) (string, error) {
	s, items, err := search(service, name)
	if err != nil {
		return "", err
	}
	if err := s.Unlock(items[0]); err != nil {
		return "", err
	}
	session, err := s.OpenSession()
	if err != nil {
		return "", err
	}
	defer func() { _ = s.Close(session) }()
	secret, err := s.GetSecret(items[0], session.Path())
	if err != nil {
		return "", err
	}
	return string(secret.Value), nil
}

// deleteEverywhere deletes a secret from all collections.
func deleteEverywhere(service, name string) error {
	s, items, err := search(service, name)
	if err != nil {
		return err
	}
	for _, item := range items {
		if err := s.Unlock(item); err != nil {
			return err
		}
		if err := s.Delete(item); err != nil {
			return err
		}
	}
	return nil
}

// search lists the items that hold a secret, unlocked ones first. None is ErrNotInKeychain.
func search(service, name string) (*secrets.SecretService, []dbus.ObjectPath, error) {
	s, err := secrets.NewSecretService()
	if err != nil {
		return nil, nil, err
	}
	var unlocked, locked []dbus.ObjectPath
	err = s.Object("org.freedesktop.secrets", "/org/freedesktop/secrets").
		Call("org.freedesktop.Secret.Service.SearchItems", 0, map[string]string{"service": service, "username": name}).
		Store(&unlocked, &locked)
	if err == nil && len(unlocked)+len(locked) == 0 {
		err = ErrNotInKeychain
	}
	return s, append(unlocked, locked...), err
}
