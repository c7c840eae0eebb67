package accountroutes

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/backup"
)

func (a accounts) registerBackup() {
	route.Register(a.routes, route.Operation("get-backup", http.MethodGet, "/backup", http.StatusOK, "The schedule of backups, how far one is, and how the last one went"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.BackupView], error) {
			return backupsAfter(ctx, n, nil)
		})
	write := route.Operation("make-backup", http.MethodPost, "/backup", http.StatusOK,
		"An encrypted backup of the account and all chats, with messages and files. If it fails on the way, the connection breaks, and get-backup says why")
	write.Responses = map[string]*huma.Response{"200": {Description: "The backup.", Content: map[string]*huma.MediaType{route.AnyType: route.RawBytes()}}}
	route.RegisterLong(a.routes, write, a.makeBackup)
	route.Register(a.routes, route.Operation("confirm-backup", http.MethodPost, "/backup/saved", http.StatusOK, "Record that the last unconfirmed backup is saved"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.BackupView], error) {
			n.ConfirmBackup(ctx)
			return backupsAfter(ctx, n, nil)
		})
	route.Register(a.routes, route.Operation("schedule-backups", http.MethodPut, "/backup/schedule", http.StatusOK, "Have the node make backups by itself. The first one begins now"), a.scheduleBackups)
	route.Register(a.routes, route.Operation("run-backup-schedule", http.MethodPost, "/backup/schedule/run", http.StatusOK, "Begin the schedule's next backup now"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.BackupView], error) {
			return backupsAfter(ctx, n, n.RunBackupSchedule(ctx))
		})
	route.Register(a.routes, route.Operation("end-backup-schedule", http.MethodDelete, "/backup/schedule", http.StatusOK, "Turn the schedule off. Its backups stay"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.BackupView], error) {
			return backupsAfter(ctx, n, n.EndBackupSchedule(ctx))
		})
	restore := route.Operation("restore-backup", http.MethodPost, "/backup/restore", http.StatusOK,
		"Restore a backup or an exported account, in a profile without chats. The node starts again, as a new device of that account")
	restore.RequestBody = &huma.RequestBody{Required: true, Description: "The file.", Content: map[string]*huma.MediaType{route.AnyType: route.RawBytes()}}
	restore.BodyReadTimeout = -1 // a large file takes minutes
	route.RegisterLong(a.routes, restore, a.restoreBackup)
}

// backupsAfter answers a change with the state of backups.
func backupsAfter(ctx context.Context, n *node.Node, err error) (*route.Answer[demes.BackupView], error) {
	return route.Answered(n.Backups(ctx), err)
}

// checkExport checks the passphrase of a new file, and that of the profile: the file has the account's key.
func (a accounts) checkExport(ctx context.Context, passphrase, current string) error {
	if err := identity.CheckPassphrase(passphrase); err != nil {
		return err
	}
	return a.profile.Check(ctx, current)
}

type backupInput struct {
	Unconfirmed bool `query:"unconfirmed" doc:"The backup counts only after confirm-backup. Without this, it counts once the node has sent it."`
	Body        exportInputBody
}

func (a accounts) makeBackup(ctx context.Context, n *node.Node, in *backupInput) (*huma.StreamResponse, error) {
	if err := a.checkExport(ctx, in.Body.Passphrase, in.Body.Current); err != nil {
		return nil, err
	}
	write := n.WriteBackup
	if in.Unconfirmed {
		write = n.WriteUnconfirmedBackup
	}
	return &huma.StreamResponse{Body: func(stream huma.Context) {
		_, w := humago.Unwrap(stream)
		out := &attachment{to: w, name: backup.Name(a.now())}
		switch err := write(ctx, out, in.Body.Passphrase); {
		case err != nil && out.begun:
			panic(http.ErrAbortHandler) // so that nobody takes a part for the whole
		case err != nil:
			problem.Write(w, a.routes.ProblemOf("make-backup", err))
		}
	}}, nil
}

// attachment is a response that becomes a file download with its first byte. Until then, an error can still be
// sent instead.
type attachment struct {
	to    http.ResponseWriter
	name  string
	begun bool
}

func (a *attachment) Write(p []byte) (int, error) {
	if !a.begun {
		a.begun = true
		a.to.Header().Set("Content-Type", route.AnyType)
		a.to.Header().Set("Content-Disposition", route.Disposition("attachment", a.name, a.name))
	}
	return a.to.Write(p)
}

type scheduleInput struct {
	Body struct {
		Every      string `json:"every" enum:"daily,weekly"`
		Folder     string `json:"folder" maxLength:"4096" doc:"The full name of a folder on the node's computer; ~/ is its user's home. It is created if it is not there."`
		Keep       int    `json:"keep,omitempty" minimum:"1" maximum:"100" doc:"How many of the newest backups stay there. Without it, 3."`
		Passphrase string `json:"passphrase" doc:"The passphrase of the files. At least 8 characters. It is not stored."`
		Current    string `json:"current,omitempty" doc:"The passphrase of the profile, if it has one."`
	}
}

func (a accounts) scheduleBackups(ctx context.Context, n *node.Node, in *scheduleInput) (*route.Answer[demes.BackupView], error) {
	if err := a.checkExport(ctx, in.Body.Passphrase, in.Body.Current); err != nil {
		return nil, err
	}
	schedule := demes.BackupSchedule{Every: in.Body.Every, Folder: in.Body.Folder, Keep: in.Body.Keep}
	return backupsAfter(ctx, n, n.ScheduleBackups(ctx, schedule, in.Body.Passphrase))
}

type restoreBackupInput struct {
	Passphrase string `header:"Demes-Passphrase" required:"true" doc:"The passphrase of the file, percent-encoded."`

	body io.Reader
}

// Resolve implements huma.Resolver: the body is not read into memory.
func (in *restoreBackupInput) Resolve(ctx huma.Context) []error {
	in.body = ctx.BodyReader()
	return nil
}

func (a accounts) restoreBackup(ctx context.Context, n *node.Node, in *restoreBackupInput) (*route.Answer[demes.RestoreView], error) {
	passphrase, err := url.PathUnescape(in.Passphrase)
	if err != nil {
		return nil, problem.BadField("header.Demes-Passphrase", "must be percent-encoded")
	}
	state, err := a.restoreWith(ctx, passphrase, func() (demes.RestoreView, error) { return n.RestoreFile(ctx, in.body, passphrase) })
	if err != nil {
		_, _ = io.Copy(io.Discard, in.body) // a browser reads no answer before it has sent everything
	}
	return route.Answered(state, err)
}

// restoreWith runs a restore, and starts the node again once that is done. If the restore has locked the profile with
// the file's passphrase, the user need not type that again.
func (a accounts) restoreWith(ctx context.Context, passphrase string, restore func() (demes.RestoreView, error)) (demes.RestoreView, error) {
	before, err := a.profile.State()
	if err != nil {
		return demes.RestoreView{}, err
	}
	state, err := restore()
	if err != nil || !state.Done {
		return state, err
	}
	ctx = context.WithoutCancel(ctx)
	if err := a.profile.Reopen(ctx); err != nil {
		return state, err
	}
	after, err := a.profile.State()
	if err == nil && after.Locked && !before.HasPassphrase {
		err = a.profile.Unlock(ctx, passphrase)
	}
	return state, err
}
