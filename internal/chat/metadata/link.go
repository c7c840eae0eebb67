package metadata

import "github.com/demes-chat/demes/internal/wire"

// The board has the secret of the group's lasting link, so that every admin can show it (spec/members.md#the-lasting-link).

// SetLinkSecret queues the secret of a new lasting link. The founder and admins can do this.
func (md *Metadata) SetLinkSecret(secret []byte) error {
	return md.changeBoard(&wire.BoardChange{Kind: &wire.BoardChange_LinkSecret{LinkSecret: secret}})
}

// LinkSecret returns the secret of the newest lasting link, or nil. That link may have ended.
func (mv View) LinkSecret() []byte { return mv.board[partLinkSecret].change.GetLinkSecret() }
