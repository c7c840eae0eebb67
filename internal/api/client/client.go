// Package client talks to a node that runs on this machine, over its local HTTP API.
// The command line, the public client, the benchmarks and the tests with real processes all use it.
//
// A call names a method and a path of openapi.json. What it sends and reads are the
// views of package demes:
//
//	node, err := client.Find(dataFolder)
//	chat, err := client.Get[demes.ChatView](ctx, node, client.Path("chats", id))
//	err = node.Call(ctx, "POST", client.Path("chats", id, "leave"), nil, nil)
//
// Every error that a user can act on is a *demes.Error. When the node itself refused,
// it has the node's code and a Status as its cause.
package client

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/atomicfile"
)

const (
	// TokenFile and PortFile are written to the data folder by a running node. They
	// say how to reach it.
	TokenFile = "api-token"
	PortFile  = "api-port"

	basePath = "/api/v1"

	// callTimeout ends a call whose context has no earlier deadline. The node's own timeout is 30 seconds.
	callTimeout = 35 * time.Second
	maxResponse = 64 << 20 // a page of 1000 messages of the greatest length has 16 MiB

	// IdleTimeout is how long an idle connection stays open. After some seconds, the node closes a connection that
	// never had a call, and a call that began at that moment would fail.
	IdleTimeout = 3 * time.Second
)

// direct is the default HTTP client. It uses no proxy: the token must not leave this
// machine. Benchmarks keep many calls going at once.
var direct = &http.Client{Transport: &http.Transport{Proxy: nil, MaxIdleConnsPerHost: 64, IdleConnTimeout: IdleTimeout}}

// Client calls one running node. It may be used by several goroutines.
type Client struct {
	Port  int
	Token string
	HTTP  *http.Client // nil: a direct connection
	Gone  error        // what calls return when no node answers; nil: a general text
}

// Find reads how to reach the node of a data folder. The files of a node that was killed
// stay behind, so a client may be found that nobody answers.
func Find(folder string) (*Client, error) {
	token, err := atomicfile.Read(filepath.Join(folder, TokenFile))
	if err != nil {
		return nil, err
	}
	text, err := atomicfile.Read(filepath.Join(folder, PortFile))
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 16)
	if err != nil || port == 0 {
		return nil, fmt.Errorf("%s does not hold a port", PortFile)
	}
	return &Client{Port: int(port), Token: strings.TrimSpace(string(token))}, nil
}

// Path joins the parts of a path and escapes each of them.
func Path(parts ...string) string {
	var path strings.Builder
	for _, part := range parts {
		path.WriteString("/" + url.PathEscape(part))
	}
	return path.String()
}

// Status is the HTTP status with which the node refused a call.
type Status int

func (s Status) Error() string { return "HTTP status " + strconv.Itoa(int(s)) }

// Get reads a T from the node.
func Get[T any](ctx context.Context, c *Client, path string) (answer T, err error) {
	err = c.Call(ctx, http.MethodGet, path, nil, &answer)
	return answer, err
}

// Post sends body and reads a T.
func Post[T any](ctx context.Context, c *Client, path string, body any) (answer T, err error) {
	err = c.Call(ctx, http.MethodPost, path, body, &answer)
	return answer, err
}

// Chats lists the chats of the node.
func (c *Client) Chats(ctx context.Context) ([]demes.ChatView, error) {
	answer, err := Get[struct{ Chats []demes.ChatView }](ctx, c, "/chats")
	return answer.Chats, err
}

// Send sends a message to a chat. A call that failed can be repeated with the same key,
// of at least 16 characters: the message is stored once.
func (c *Client) Send(ctx context.Context, chat, text, key string) (demes.MessageView, error) {
	return c.Reply(ctx, chat, "", text, key)
}

// Reply is Send for a message that replies to the one with an id, unless that is empty.
func (c *Client) Reply(ctx context.Context, chat, to, text, key string) (sent demes.MessageView, err error) {
	header, body := http.Header{"Idempotency-Key": {key}}, map[string]string{"text": text}
	if to != "" {
		body["reply_to"] = to
	}
	err = c.call(ctx, http.MethodPost, Path("chats", chat, "messages"), header, body, &sent)
	return sent, err
}

// Messages reads a page of a chat's messages. The query is that of openapi.json, such as
// "after=100&limit=50"; without one it is the newest messages.
func (c *Client) Messages(ctx context.Context, chat, query string) (demes.PageView, error) {
	return Get[demes.PageView](ctx, c, Path("chats", chat, "messages")+"?"+query)
}

// Read returns the answer of a call that gives a file.
func (c *Client) Read(ctx context.Context, path string) ([]byte, error) {
	return c.do(ctx, http.MethodGet, basePath+path, http.Header{}, nil)
}

// Metrics reads the numbers that the node publishes for Prometheus, by name.
func (c *Client) Metrics(ctx context.Context) (map[string]float64, error) {
	text, err := c.do(ctx, http.MethodGet, "/metrics", http.Header{}, nil)
	numbers := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if number, err := strconv.ParseFloat(value, 64); err == nil {
			numbers[name] = number
		}
	}
	return numbers, err
}

// Profile waits while the node records where its processor time goes, and returns that in
// pprof's format.
func (c *Client) Profile(ctx context.Context, lasts time.Duration) ([]byte, error) {
	return c.do(ctx, http.MethodGet, fmt.Sprintf("/debug/pprof/profile?seconds=%.0f", lasts.Seconds()), http.Header{}, nil)
}

// Call makes one call. It sends body as JSON unless it is nil, and reads the answer into
// answer unless that is nil.
func (c *Client) Call(ctx context.Context, method, path string, body, answer any) error {
	return c.call(ctx, method, path, http.Header{}, body, answer)
}

func (c *Client) call(ctx context.Context, method, path string, header http.Header, body, answer any) error {
	var content bytes.Buffer
	if body != nil {
		err := jsonv2.MarshalWrite(&content, body, json.DefaultOptionsV1(), jsontext.AllowInvalidUTF8(false))
		if err != nil && json.NewEncoder(io.Discard).Encode(body) == nil { // only the encoding is wrong
			return demes.Problem(demes.CodeBadInput, "This is not UTF-8 text", "It may be in an older encoding, such as Windows-1252 (ANSI). Nothing was changed.")
		}
		if err != nil {
			return fmt.Errorf("write a request: %w", err)
		}
		header.Set("Content-Type", "application/json")
	}
	raw, err := c.do(ctx, method, basePath+path, header, &content)
	if err != nil || answer == nil || len(raw) == 0 {
		return err
	}
	if err := json.Unmarshal(raw, answer); err != nil {
		return fmt.Errorf("read the node's answer: %w", err)
	}
	return nil
}

// do sends a request and returns the body of a successful answer.
func (c *Client) do(ctx context.Context, method, path string, header http.Header, body io.Reader) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, c.address(path), body)
	if err != nil {
		return nil, err
	}
	request.Header = c.authorize(header)
	response, err := c.http().Do(request)
	if err != nil {
		return nil, c.requestError(method, err)
	}
	defer func() { _ = response.Body.Close() }()
	raw, err := io.ReadAll(io.LimitReader(response.Body, maxResponse+1))
	if err != nil {
		return nil, c.transportError(err)
	}
	if len(raw) > maxResponse {
		return nil, demes.Problem(demes.CodeTooMany, "The node's answer is too large", "Ask for less at a time.")
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return nil, c.responseError(response.StatusCode, raw)
	}
	return raw, nil
}

func (c *Client) address(path string) string {
	return fmt.Sprintf("http://127.0.0.1:%d%s", c.Port, path)
}

func (c *Client) authorize(header http.Header) http.Header {
	header.Set("Authorization", "Bearer "+c.Token)
	return header
}

func (c *Client) http() *http.Client {
	if c.HTTP == nil {
		return direct
	}
	return c.HTTP
}

// transportError converts the error of a request that got no response into an error for the user.
func (c *Client) transportError(err error) error {
	switch {
	case errors.Is(err, context.Canceled):
		return context.Canceled
	case errors.Is(err, context.DeadlineExceeded):
		return &demes.Error{Code: demes.CodeUnreachable, Title: "The node did not answer in time", Cause: err,
			Detail: "DeMes may have done what you asked. Check before you try again."}
	}
	return c.unreachableError(err)
}

// requestError is transportError for a request that may change something, and may have reached the node.
func (c *Client) requestError(method string, err error) error {
	isCutOff := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	if isCutOff && method != http.MethodGet {
		return &demes.Error{Code: demes.CodeUnreachable, Title: "The node stopped before it answered", Cause: err,
			Detail: "DeMes may have done what you asked. Check before you try again."}
	}
	return c.transportError(err)
}

// unreachableError returns the error for a node that does not respond: c.Gone if it is set.
func (c *Client) unreachableError(cause error) error {
	if c.Gone != nil {
		return c.Gone
	}
	return &demes.Error{Code: demes.CodeUnreachable, Title: fmt.Sprintf("No node answers at port %d", c.Port), Cause: cause,
		Detail: "Start it: demes run"}
}

// responseError converts an error response into a *demes.Error. After a node has exited, something else may listen
// at its port: another program, or a node with another token. That is reported as an unreachable node.
func (c *Client) responseError(status int, raw []byte) error {
	var problem demes.ProblemView
	if json.Unmarshal(raw, &problem) != nil || problem.Code == "" || status == http.StatusUnauthorized {
		return c.unreachableError(fmt.Errorf("another program answers, with HTTP status %d", status))
	}
	return &demes.Error{Code: problem.Code, Title: problem.Title, Detail: problem.Detail, Cause: Status(status),
		CodedTitle: problem.CodedTitle, CodedDetail: problem.CodedDetail}
}
