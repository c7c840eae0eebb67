package daemon

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/platform/atomicfile"
	"github.com/demes-chat/demes/internal/platform/datadir"
	"github.com/demes-chat/demes/internal/store/reserve"
)

// browsersFile holds the public keys of the browsers that stay signed in. It can be
// read while the profile is locked.
const browsersFile = "browsers.json"

// persistentFile implements signin.Kept with a file.
type persistentFile struct {
	dir, name string
	reserve   *reserve.Reserve
}

func (f persistentFile) Read() ([]byte, error) {
	raw, err := atomicfile.Read(filepath.Join(f.dir, f.name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return raw, err
}

func (f persistentFile) Write(data []byte) error {
	return datadir.Problem("store browsers", f.reserve.Spend(func() error { return datadir.WriteFile(f.dir, f.name, data) }))
}

// announce writes the files by which client.Find finds the node. Withdraw removes them.
func announce(dir, token string, port int) (withdraw func(), err error) {
	withdraw = func() {
		_ = os.Remove(filepath.Join(dir, client.TokenFile))
		_ = os.Remove(filepath.Join(dir, client.PortFile))
	}
	err = atomicfile.Write(filepath.Join(dir, client.TokenFile), []byte(token+"\n"))
	if err == nil {
		err = atomicfile.Write(filepath.Join(dir, client.PortFile), []byte(strconv.Itoa(port)+"\n"))
	}
	if err != nil {
		reason := err
		if system, is := errors.AsType[syscall.Errno](err); is {
			reason = system // without the names of files
		}
		err = demes.ProblemOf(demes.CodeStorage, demes.Wordsf("DeMes cannot write to the data folder %s: %s", dir, demes.Words(reason.Error())),
			"Check that the folder belongs to you and that the disk is not full, or choose another folder with --data FOLDER.").WithCause(err)
	}
	return withdraw, err
}
