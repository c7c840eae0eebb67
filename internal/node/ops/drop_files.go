package ops

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/replicate"
)

var errNoChoice = demes.Problem(demes.CodeBadInput, "No files are chosen", "Name the files, or an age.")

var fates = map[replicate.Outcome]demes.FileFate{
	replicate.Elsewhere: demes.FateElsewhere, replicate.LastCopy: demes.FateLastCopy, replicate.Owed: demes.FateOwed,
}

// chosenFiles are the files of one chat that the user wants to drop.
type chosenFiles struct {
	views map[string]demes.FileView
	debts map[replicate.Reference]replicate.Debt
}

// DropFiles drops files from this device, and keeps their messages.
func (o *FileOps) DropFiles(ctx context.Context, choice demes.DropFiles) (demes.DroppedFiles, error) {
	result := demes.DroppedFiles{Files: []demes.DroppedFile{}}
	ids, err := o.chatsOf(choice)
	if err != nil {
		return result, err
	}
	for _, id := range ids {
		chosen, err := o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (chosenFiles, error) { return o.chooseFiles(r, c, choice) })
		if err != nil {
			return result, err
		}
		outcomes := o.cfg.Drive.Release(ctx, replicate.Release{Chat: id, Files: chosen.debts, LastCopies: choice.LastCopies, IsDryRun: choice.DryRun})
		for _, file := range chosen.views {
			o.addResult(&result, id, file, outcomes)
		}
	}
	slices.SortFunc(result.Files, func(a, b demes.DroppedFile) int {
		return cmp.Or(cmp.Compare(b.Size, a.Size), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return result, nil
}

// chatsOf returns the chats whose files a choice covers.
func (o *FileOps) chatsOf(choice demes.DropFiles) ([]demes.ChatID, error) {
	switch {
	case o.cfg.Drive == nil:
		return nil, ErrNoFiles
	case len(choice.Files) == 0 && choice.Before.IsZero():
		return nil, errNoChoice
	case choice.Chat == "":
		return runner.IDsOf(o.cfg.Chats.Shown()), nil
	}
	id, _ := demes.ParseChatID(choice.Chat) // what is no id is an unknown chat
	return []demes.ChatID{id}, nil
}

// chooseFiles returns the files of a chat that a choice covers. The newest message with a file gives its age.
func (o *FileOps) chooseFiles(r *runner.Runner, c *chat.Chat, choice demes.DropFiles) (chosenFiles, error) {
	chosen := chosenFiles{views: map[string]demes.FileView{}, debts: map[replicate.Reference]replicate.Debt{}}
	isNamed, isTooNew := map[string]bool{}, map[demes.Hash]bool{}
	for _, id := range choice.Files {
		isNamed[id] = true
	}
	covers := func(id string) bool { return len(isNamed) == 0 || isNamed[id] }
	for _, event := range r.MessagesWithFiles() {
		ids := r.FileIDs(event)
		isCovered := slices.ContainsFunc(ids, func(id demes.Hash) bool { return covers(id.String()) })
		if !isCovered || !slices.ContainsFunc(ids, o.cfg.Drive.Blobs.Has) {
			continue
		}
		v, _, err := r.Messages.Find(c, event)
		if err != nil {
			return chosen, err
		}
		for _, file := range v.Files {
			if !covers(file.ID) {
				continue
			}
			chosen.views[file.ID] = file
			for id := range storedSizes(file) {
				chosen.debts[replicate.Reference{Message: replicate.Message{Chat: r.ID, Event: event}, File: id}] = r.DebtOf(event)
				isTooNew[id] = isTooNew[id] || !choice.Before.IsZero() && !v.SentAt.Before(choice.Before)
			}
		}
	}
	maps.DeleteFunc(chosen.debts, func(ref replicate.Reference, _ replicate.Debt) bool { return isTooNew[ref.File] })
	return chosen, nil
}

// storedSizes returns the sizes of a file and of its reduced copy, by id.
func storedSizes(file demes.FileView) map[demes.Hash]int64 {
	id, _ := demes.ParseHash(file.ID) // this node wrote it
	sizes := map[demes.Hash]int64{id: file.Size}
	if file.Reduced != nil {
		id, _ = demes.ParseHash(file.Reduced.ID)
		sizes[id] = file.Reduced.Size
	}
	return sizes
}

// addResult adds a file that was here. It counts as dropped once its reduced copy is gone too.
func (o *FileOps) addResult(result *demes.DroppedFiles, chat demes.ChatID, file demes.FileView, outcomes map[demes.Hash]replicate.Outcome) {
	one, worst := demes.DroppedFile{Chat: chat.String(), ID: file.ID, Name: file.Name, Dropped: true}, replicate.NotHere
	for id, size := range storedSizes(file) {
		if outcomes[id] == replicate.NotHere {
			continue
		}
		worst = max(worst, outcomes[id])
		one.Size += size
		if o.cfg.Drive.Blobs.Has(id) {
			one.Dropped = false
		} else {
			result.Freed += size
		}
	}
	if worst != replicate.NotHere {
		one.Fate = fates[worst]
		result.Files = append(result.Files, one)
	}
}
