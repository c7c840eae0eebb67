package wire

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"strings"

	"github.com/demes-chat/demes"
)

// The path of a mailbox at a server is demes.ServerMailPath, the chat's tag, and perhaps "/" and a pass
// (spec/server.md#paths).

// ServerTag returns the secret name of a chat at servers, from the random id of its MLS group. It depends on no server,
// so the URLs that members know also work at a replacement.
func ServerTag(groupID []byte) string {
	sum := demes.Sum([]byte("DeMes 1 server tag\x00"), groupID)
	return pathSegment(sum[:])
}

// ServerPass returns the secret that a server gives to the members of one generation of a chat.
func ServerPass(key ed25519.PrivateKey, chat demes.ChatID, generation uint64) string {
	mac := hmac.New(sha256.New, key.Seed())
	mac.Write([]byte("DeMes 1 server pass\x00"))
	mac.Write(binary.BigEndian.AppendUint64(chat[:], generation))
	return pathSegment(mac.Sum(nil))
}

// PushBox returns the secret of the box in which a device posts its memos about pushes to a server.
func PushBox(key ed25519.PrivateKey, chat demes.ChatID, d demes.DeviceID) demes.Hash {
	mac := hmac.New(sha256.New, key.Seed())
	mac.Write([]byte("DeMes 1 push box\x00"))
	mac.Write(chat[:])
	mac.Write(d[:])
	return demes.Hash(mac.Sum(nil))
}

// CallUserSeparator stands between the chat and the device in a CallUser.
const CallUserSeparator = "."

// CallUser returns a device's name at a server's relay for calls.
func CallUser(chat demes.ChatID, d demes.DeviceID) string {
	return chat.String() + CallUserSeparator + d.String()
}

// CallPassword returns the password of a CallUser that joined at a log index. It is the same after a restart.
func CallPassword(key ed25519.PrivateKey, chat demes.ChatID, d demes.DeviceID, sinceIndex uint64) string {
	mac := hmac.New(sha256.New, key.Seed())
	mac.Write([]byte("DeMes 1 call password\x00"))
	mac.Write(chat[:])
	mac.Write(d[:])
	mac.Write(binary.BigEndian.AppendUint64(nil, sinceIndex))
	return pathSegment(mac.Sum(nil))
}

func pathSegment(secret []byte) string { return base64.RawURLEncoding.EncodeToString(secret[:16]) }

// ValidServerPass reports whether a pass is well-formed.
func ValidServerPass(pass string) bool {
	raw, err := base64.RawURLEncoding.DecodeString(pass)
	return err == nil && len(raw) == 16 && pathSegment(raw) == pass
}

// ServerRelay returns the URL of a chat's mailbox at the server with an origin.
func ServerRelay(origin, tag, pass string) string {
	return "ws" + strings.TrimPrefix(origin, "http") + demes.ServerMailPath + tag + "/" + pass
}

// ServerOrigin returns the origin in the URL of a mailbox at a server.
func ServerOrigin(relay string) string {
	base, _, _ := strings.Cut(relay, demes.ServerMailPath)
	return "http" + strings.TrimPrefix(base, "ws")
}

// SplitServerPath returns the tag and the pass in the path or URL of a mailbox at a server.
func SplitServerPath(path string) (tag, pass string) {
	_, rest, _ := strings.Cut(path, demes.ServerMailPath)
	tag, pass, _ = strings.Cut(rest, "/")
	return tag, pass
}

// HasServerTag reports whether a URL is that of the mailbox with a tag.
func HasServerTag(url, tag string) bool {
	own, _ := SplitServerPath(url)
	return demes.IsServerRelay(url) && own == tag
}

// WithoutPass returns the URL of a mailbox at a server without its pass, and that of another relay unchanged.
func WithoutPass(url string) string {
	if !demes.IsServerRelay(url) {
		return url
	}
	_, pass := SplitServerPath(url)
	return strings.TrimSuffix(url, "/"+pass)
}

// ServerProof returns a keeper's signature that it is the server with a host name (spec/server.md#the-proof).
func ServerProof(key ed25519.PrivateKey, host, nonce string) []byte {
	return Sign(key, LabelServer, serverProofBody(host, nonce))
}

// VerifyServerProof reports whether a keeper has made a proof.
func VerifyServerProof(keeper demes.DeviceID, host, nonce string, proof []byte) bool {
	return Verify(keeper[:], LabelServer, serverProofBody(host, nonce), proof)
}

func serverProofBody(host, nonce string) []byte { return []byte(host + "\x00" + nonce) }

// MaxHoldings limits the chats in one check of a server.
const MaxHoldings = 64

// TicketMAC authenticates a ticket's other fields to the server that has made it.
func TicketMAC(key ed25519.PrivateKey, v *Ticket) []byte {
	mac := hmac.New(sha256.New, key.Seed())
	mac.Write([]byte("DeMes 1 server ticket\x00"))
	mac.Write(Marshal(&Ticket{Chat: v.GetChat(), Standing: v.GetStanding(), DecidedMs: v.GetDecidedMs(), By: v.GetBy(), Tag: v.GetTag()}))
	return mac.Sum(nil)
}
