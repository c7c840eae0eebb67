package daemon

import (
	"context"
	"crypto/ed25519"
	"errors"
	"path/filepath"

	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/p2p/pipe"
	"github.com/demes-chat/demes/internal/server"
	"github.com/demes-chat/demes/internal/store"
)

// webServer is the server of demes serve --web. The zero value stands for none.
type webServer struct {
	server *server.Server
	pipes  *pipe.Listener // the transport closes it
}

func openWebServer(cfg Config) (webServer, error) {
	if cfg.Server.Origin == "" {
		return webServer{}, nil
	}
	pipes, err := pipe.NewListener(cfg.Server.Origin)
	if err != nil {
		return webServer{}, err
	}
	opened, err := server.Open(cfg.Dir, cfg.Server, cfg.Log)
	return webServer{opened, pipes}, err
}

// warnOfStoppedServer warns if a keeper that has been a server runs without its web server.
func warnOfStoppedServer(cfg Config) {
	if cfg.Server.Origin == "" && server.HasRunIn(cfg.Dir) {
		cfg.Log.Warn("this server had a name, and without --web its mailboxes are off and browsers cannot connect; "+
			"start it with demes serve --web NAME, or delete this folder if it is to stay without a name", "folder", filepath.Join(cfg.Dir, server.Folder))
	}
}

// forNode returns the server as the node takes it.
func (w webServer) forNode() servers.Web {
	if w.server == nil {
		return nil
	}
	return w.server
}

// folderCopier returns the function that copies a keeper's databases and certificate for a backup.
func (w webServer) folderCopier(db *store.Store) func(dir string) ([]byte, error) {
	return func(dir string) ([]byte, error) {
		key, err := db.CopyTo(dir)
		if err == nil && w.server != nil {
			err = w.server.CopyTo(dir)
		}
		return key, err
	}
}

func (w webServer) setKey(key ed25519.PrivateKey) {
	if w.server != nil {
		w.server.SetKey(key)
	}
}

func (w webServer) close() error {
	if w.server == nil {
		return nil
	}
	return w.server.Close()
}

// attach serves until the node is closed. If it cannot listen, it closes the node.
func (w webServer) attach(running *openedNode) (*openedNode, error) {
	if w.server == nil {
		return running, nil
	}
	closeNode := running.close
	running.close = func(ctx context.Context) error { return errors.Join(closeNode(ctx), w.close()) }
	if err := w.server.Listen(w.pipes); err != nil {
		return nil, errors.Join(err, running.leave())
	}
	w.server.Watch(running.node)
	return running, nil
}
