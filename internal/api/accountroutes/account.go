// Package accountroutes has the operations on the account, its devices and backups, and the lock of
// its profile.
package accountroutes

import (
	"context"
	"net/http"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

// accounts answers the operations on the account and its profile.
type accounts struct {
	routes  *route.Registry
	profile Lock
	now     func() time.Time
}

// Register adds the operations on the account, its devices, backups and lock. With a nil lock, the
// profile cannot be locked.
func Register(r *route.Registry, lock Lock, now func() time.Time) {
	if lock == nil {
		lock = NoLock{}
	}
	a := accounts{r, lock, now}
	a.registerLock()
	a.registerAccount()
	a.registerBackup()
	a.registerDevices()
}

func (a accounts) registerAccount() {
	route.Register(a.routes, route.Operation("get-account", http.MethodGet, "/account", http.StatusOK, "The account of this device"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.AccountView], error) {
			return route.Answered(n.Account(ctx))
		})
	route.Register(a.routes, route.Operation("note-words", http.MethodPatch, "/account", http.StatusOK, "Remember that the user has written down the 24 words"), setWordsSaved)
	route.Register(a.routes, route.Operation("show-words", http.MethodPost, "/account/words", http.StatusOK, "The 24 words of the account. If there is a passphrase, it is needed again"), a.showWords)
	route.Register(a.routes, route.Operation("set-server-file", http.MethodPut, "/account/server-file", http.StatusOK, "Store the account file at the servers of the user's chats, or withdraw it"), setServerFile)
	route.Register(a.routes, route.Operation("export-account", http.MethodPost, "/account/export", http.StatusOK, "Export the account to an encrypted file"), a.exportAccount)
	route.Register(a.routes, route.Operation("restore-account", http.MethodPost, "/account/restore", http.StatusOK, "Use an account that the user has already, in a profile without chats"), a.restoreAccount)
}

type noteWordsInput struct {
	Body struct {
		WordsSaved bool `json:"words_saved"`
	}
}

func setWordsSaved(ctx context.Context, n *node.Node, in *noteWordsInput) (*route.Answer[demes.AccountView], error) {
	if err := n.SetWordsSaved(ctx, in.Body.WordsSaved); err != nil {
		return nil, err
	}
	return route.Answered(n.Account(ctx))
}

type serverFileInput struct {
	Body struct {
		Use bool `json:"use" doc:"If true, whoever has the 24 words can find the user's chats. See server_file in the answer for the result."`
	}
}

func setServerFile(ctx context.Context, n *node.Node, in *serverFileInput) (*route.Answer[demes.AccountView], error) {
	if err := n.SetServerFile(in.Body.Use); err != nil {
		return nil, err
	}
	return route.Answered(n.Account(ctx))
}

type wordsInput struct {
	Body struct {
		Passphrase string `json:"passphrase,omitempty" doc:"The passphrase of the profile, if it has one."`
	}
}

type wordsOutput struct {
	Words []string `json:"words"`
}

func (a accounts) showWords(ctx context.Context, n *node.Node, in *wordsInput) (*route.Answer[wordsOutput], error) {
	if err := a.profile.Check(ctx, in.Body.Passphrase); err != nil {
		return nil, err
	}
	words, err := n.Words(ctx)
	return route.Answered(wordsOutput{route.List(words)}, err)
}

type exportInput struct{ Body exportInputBody }

type exportInputBody struct {
	Passphrase string `json:"passphrase" doc:"The passphrase of the file. At least 8 characters."`
	Current    string `json:"current,omitempty" doc:"The passphrase of the profile, if it has one."`
}

type restoreInput struct {
	Body struct {
		Words      string `json:"words,omitempty" doc:"The 24 words of the account."`
		File       []byte `json:"file,omitempty" doc:"Or an exported file, as base64. For a backup of any size, see restore-backup."`
		Passphrase string `json:"passphrase,omitempty" doc:"The passphrase of the file."`
		Link       string `json:"link,omitempty" doc:"Or a device link. Repeat the call until it is done: the user has to confirm the code on the other device."`
		Name       string `json:"name,omitempty" doc:"With the words, which do not contain it: the name that others see. Without it, the profile keeps its present name."`
		Server     string `json:"server,omitempty" doc:"With the words: the address of a server that stores the account file, which has the name and the chats. If it has none, the code is no-account-file, and nothing changes."`
	}
}

// restoreAccount starts the node again when its account is another one.
func (a accounts) restoreAccount(ctx context.Context, n *node.Node, in *restoreInput) (*route.Answer[demes.RestoreView], error) {
	restore := func() (demes.RestoreView, error) { return n.Restore(ctx, demes.RestoreFrom(in.Body)) }
	return route.Answered(a.restoreWith(ctx, in.Body.Passphrase, restore))
}

type exportOutput struct {
	Name string `json:"name" doc:"A name for the file."`
	File []byte `json:"file" doc:"The content of the file, as base64."`
}

func (a accounts) exportAccount(ctx context.Context, n *node.Node, in *exportInput) (*route.Answer[exportOutput], error) {
	if err := a.checkExport(ctx, in.Body.Passphrase, in.Body.Current); err != nil {
		return nil, err
	}
	file, err := n.ExportAccount(ctx, in.Body.Passphrase)
	return route.Answered(exportOutput{ExportName, file}, err)
}

// ExportName is what the file of an account is called.
const ExportName = "demes-account.sealed"
