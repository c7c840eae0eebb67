package client

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAChangeThatGetsNoAnswerMayHaveBeenMade(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer node.Close()
	c := &Client{Port: node.Listener.Addr().(*net.TCPAddr).Port, Gone: errors.New("no node is running")}
	if err := c.Call(t.Context(), "POST", "/chats", nil, nil); err == nil || !strings.Contains(err.Error(), "Check before you try again") {
		t.Errorf("a change that is cut off: %v", err)
	}
	if err := c.Call(t.Context(), "GET", "/chats", nil, nil); !errors.Is(err, c.Gone) {
		t.Errorf("a read that is cut off: %v", err)
	}
	node.Close()
	if err := c.Call(t.Context(), "POST", "/chats", nil, nil); !errors.Is(err, c.Gone) {
		t.Errorf("a change that reaches no node: %v", err)
	}
}
