package replicate

import (
	"slices"

	"github.com/demes-chat/demes"
)

// serverCopy returns the best state of a file among a chat's keepers, or "" if it has none. d.mu must be held.
func (d *Drive) serverCopy(in Chat, chat demes.ChatID, id demes.Hash) (best demes.ServerCopy) {
	for device, peer := range in.Peers {
		by := source{device, chat}
		switch {
		case !peer.Keeper:
		case d.holds(by, id):
			return demes.ServerCopyStored
		case best == demes.ServerCopyUploading:
		case d.lacksRoom(by, id):
			best = demes.ServerCopyFull
		case d.hasGot(by, id): // it has dropped the file, which nobody waits for
		case d.Network.IsUp(device):
			best = demes.ServerCopyUploading
		case best == "":
			best = demes.ServerCopyWaiting
		}
	}
	return best
}

// quotaOf returns how many bytes the files of a chat may use. A keeper's home chats divide the total among them, as long
// as that gives each more than the usual quota.
func (l Limits) quotaOf(chat demes.ChatID, homes []demes.ChatID) int64 {
	if !slices.Contains(homes, chat) {
		return l.chatQuota()
	}
	return max(l.Total/int64(len(homes)), l.chatQuota())
}
