package wire

import (
	"crypto/ed25519"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
)

const (
	// InviteBoxMs is how long after an invite's expiry the members read its box, and its guests wait. A guest who was
	// admitted in time can ask again until then, if the relays have deleted its welcome.
	InviteBoxMs = 3 * WeekMs
	// returnWeeks is the number of weeks for which a return box has one secret.
	returnWeeks = 4
)

// MailRoute says where a device that is not a member yet leaves its request, and whose answer it accepts
// (spec/mail.md#joining-by-mail).
type MailRoute struct {
	Scope    demes.ChatID // what the letters name as their chat
	Relays   []string
	Believes []demes.DeviceID
	// BelievesAccounts has the people whose other devices are believed too, if they show their certificate.
	BelievesAccounts []demes.AccountID
	// IsRevoked reports whether such a device is known to be revoked. It may be nil.
	IsRevoked func(demes.AccountID, demes.DeviceID) bool
	// Secrets returns the secrets to read at a time in Unix ms. The first is the one to post with.
	Secrets func(nowMs int64) []demes.Hash

	// IsWithdrawn means that the user has given up. The device only waits for a welcome that is on its way.
	IsWithdrawn bool

	// Server wakes the asking browser when it is answered. It is zero if there is none.
	Server demes.DeviceID
	// PushMemo returns what that server should know now. It is set with Server.
	PushMemo func() *PushMemo
}

// Accepts reports whether the answer of a device counts. cert is the certificate in that answer, and may be nil.
func (r MailRoute) Accepts(from demes.DeviceID, cert *DeviceCert) bool {
	if slices.Contains(r.Believes, from) {
		return true
	}
	if cert == nil {
		return false
	}
	device, account, err := OpenCert(cert)
	isSenders := err == nil && device == from
	isRevoked := r.IsRevoked != nil && r.IsRevoked(account, from)
	return isSenders && slices.Contains(r.BelievesAccounts, account) && !isRevoked
}

// InviteRoute returns the route of a request to join by an invite link.
func InviteRoute(link *Link) (MailRoute, error) {
	id := demes.ChatID(HashOf(link.GetChat()))
	invite, err := InviteKey(id, link.GetSecret())
	if err != nil {
		return MailRoute{}, err
	}
	secret := InviteSecret(id, invite.Public().(ed25519.PublicKey))
	route := MailRoute{Scope: id, Relays: link.GetContacts()[0].GetRelays(), Secrets: func(int64) []demes.Hash { return []demes.Hash{secret} }}
	for _, c := range link.GetContacts() {
		account, namesPerson := Bytes32(c.GetAccount())
		switch {
		case c.GetKeeper():
		case !namesPerson:
			route.Believes = append(route.Believes, Device(c.GetDevice()))
		case !slices.Contains(route.BelievesAccounts, account): // a lasting link outlives the devices
			route.BelievesAccounts = append(route.BelievesAccounts, account)
		}
	}
	return route, nil
}

// DeviceRoute returns the route of a new device's request to the maker of a device link.
func DeviceRoute(link *DeviceLink) MailRoute {
	maker, secret := link.GetContacts()[0], HashOf(deviceMac(link, "box", demes.DeviceID{}))
	return MailRoute{
		Scope: demes.ChatID(HashOf(link.GetAccount())), Relays: maker.GetRelays(), Believes: []demes.DeviceID{Device(maker.GetDevice())},
		Secrets: func(int64) []demes.Hash { return []demes.Hash{secret} },
	}
}

// PrivateDeviceCode is like DeviceCode, but only the two devices can compute it. So a thief of the link, who sees
// the device's request at the relays, cannot search for a key with the same code. own is the private key of either
// device, and peer is the other one.
func PrivateDeviceCode(link *DeviceLink, device demes.DeviceID, own ed25519.PrivateKey, peer demes.DeviceID) (string, error) {
	shared, err := SharedSecret(own, peer[:])
	if err != nil {
		return "", err
	}
	sum := demes.Sum([]byte("DeMes 1 private device code\x00"), deviceMac(link, "code", device), shared)
	return fmt.Sprintf("%06d", binary.BigEndian.Uint64(sum[:])%1_000_000), nil
}

// ReturnKey returns the key of a chat's return box, in which further devices of its members ask to join. It comes
// from the chat's found event, which guests and keepers are not given.
func ReturnKey(found *Event) []byte {
	key := demes.Sum([]byte("DeMes 1 return key\x00"), found.GetSignature())
	return key[:]
}

// ReturnSecrets returns the secrets of a return box that are in use from two weeks before a time in Unix ms to one
// week after it. The first is that of the time itself.
func ReturnSecrets(key []byte, nowMs int64) (secrets []demes.Hash) {
	week := nowMs / WeekMs
	for _, w := range []int64{week, week - 2, week + 1} {
		period := binary.BigEndian.AppendUint64(nil, uint64(max(w, 0)/returnWeeks))
		secret := demes.Sum([]byte("DeMes 1 return box\x00"), key, period)
		if !slices.Contains(secrets, secret) {
			secrets = append(secrets, secret)
		}
	}
	return secrets
}

// PersonalSecrets is like ReturnSecrets for the personal box of one device, in which the members leave what it needs
// when it has lost track of the chat's box (spec/mail.md#the-way-back).
func PersonalSecrets(returnKey []byte, device demes.DeviceID, nowMs int64) []demes.Hash {
	key := demes.Sum([]byte("DeMes 1 personal box\x00"), returnKey, device[:])
	return ReturnSecrets(key[:], nowMs)
}
