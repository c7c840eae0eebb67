package node

import (
	"github.com/demes-chat/demes/internal/storekey"
)

// valuePush is the store key for the Web Push key and subscriptions of package push.
var valuePush = storekey.NewProfile("push", storekey.OfDevice, storekey.KeptOnRestore)

// PushState returns the persisted Web Push key and subscriptions, which are empty if none were stored.
func (n *Node) PushState() ([]byte, error) { return n.cfg.Store.Value(valuePush) }

// SavePushState persists the Web Push key and subscriptions with the profile's other secrets.
func (n *Node) SavePushState(data []byte) error { return n.cfg.Store.SetValue(valuePush, data) }
