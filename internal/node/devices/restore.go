package devices

import (
	"cmp"
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/accountfile"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/platform/webclient"
	"github.com/demes-chat/demes/internal/profile"
)

// Restore replaces the profile's account, effective at the next start. The new account comes from a device pairing
// link, an exported file or the recovery phrase. The caller must ensure that the profile has no chats.
//
// Pairing needs the user's confirmation on the other device. Until then, Restore replaces nothing and returns a
// verification code for the user to compare.
func Restore(ctx context.Context, values profile.Values, own Account, network Network, mail join.Mail, web *webclient.Client, from demes.RestoreFrom) (demes.RestoreView, error) {
	draft := profile.Draft{}
	var err error
	switch {
	case from.Link != "":
		var waiting demes.RestoreView
		waiting, err = enrol(ctx, draft, own, network, mail, from.Link)
		if waiting.Code != "" {
			return waiting, nil
		}
	case len(from.File) > 0:
		var export *profile.Exported
		if export, err = profile.OpenExport(from.File, from.Passphrase); err == nil {
			err = export.Import(draft)
		}
	default:
		err = recoverFromWords(ctx, draft, own, web, from)
	}
	if err == nil {
		err = profile.Replace(values, draft)
	}
	return demes.RestoreView{Done: err == nil}, err
}

// recoverFromWords saves the account of the 24 words in the draft profile, with what a server has of it.
func recoverFromWords(ctx context.Context, draft profile.Draft, own Account, web *webclient.Client, from demes.RestoreFrom) error {
	seed, err := identity.ReadPhrase(from.Words)
	if err != nil {
		return err
	}
	if from.Server == "" {
		return profile.Recover(draft, seed, cmp.Or(from.Name, own.Me.Name()))
	}
	export, err := accountfile.Fetch(ctx, web, from.Server, seed)
	if err != nil {
		return err
	}
	return export.Import(draft)
}

// enrol uses a pairing link to request that this device join an existing account. Until the user confirms, it
// returns the code to compare on both devices. Once confirmed, it saves the account in the draft profile.
func enrol(ctx context.Context, draft profile.Draft, own Account, network Network, mail join.Mail, link string) (waiting demes.RestoreView, err error) {
	// This device's key can be reused, since it has not been used in any chat.
	request, err := NewRequest(link, own.Me.Key, own.Names.Of(own.Me.Device))
	if err != nil {
		return waiting, err
	}
	added, mailed, err := request.poll(ctx, network, mail, shortHold)
	if err != nil {
		return waiting, err
	}
	if added == nil {
		return demes.RestoreView{Code: request.code, Mailed: mailed}, nil
	}
	return waiting, request.Enrol(draft, added)
}
