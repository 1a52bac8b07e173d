package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

const timeout = 5 * time.Second

// Rejected is an error that another attempt or another node would not change.
type Rejected struct{ Code, Message string }

func (r Rejected) Error() string { return r.Code + ": " + r.Message }

// KeepActive registers an agent and sends heartbeats until ctx ends. If a node fails, the next one takes over.
func KeepActive(ctx context.Context, registries []string, key ed25519.PrivateKey, fields map[string]any) error {
	for n := 0; ; n++ {
		registry := registries[n%len(registries)]
		err := register(registry, key, fields)
		if err == nil {
			err = sendHeartbeats(ctx, registry, key)
		}
		if ctx.Err() != nil || errors.As(err, new(Rejected)) {
			return err
		}
		log.Printf("%s: %v", registry, err)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Second):
		}
	}
}

// LoadKey reads a key file of the command rollcall, or creates it.
func LoadKey(path string) ed25519.PrivateKey {
	var file struct {
		PublicKey  []byte `json:"public_key"`
		PrivateKey []byte `json:"private_key"`
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		public, private, _ := ed25519.GenerateKey(nil)
		file.PublicKey, file.PrivateKey = public, private.Seed()
		text, _ = json.Marshal(file)
		err = os.WriteFile(path, text, 0o600)
	}
	if err = errors.Join(err, json.Unmarshal(text, &file)); err != nil || len(file.PrivateKey) < ed25519.SeedSize {
		log.Fatalf("%s is not a key file: %v", path, err)
	}
	return ed25519.NewKeyFromSeed(file.PrivateKey[:ed25519.SeedSize])
}

func idOf(key ed25519.PrivateKey) string {
	hash := sha256.Sum256(key.Public().(ed25519.PublicKey))
	return fmt.Sprintf("zns:%x", hash[:16])
}

// sign covers the purpose of the signature and each part, all preceded by their length.
func sign(key ed25519.PrivateKey, texts ...string) string {
	var message []byte
	for _, text := range texts {
		message = binary.BigEndian.AppendUint32(message, uint32(len(text)))
		message = append(message, text...)
	}
	return "ed25519:" + base64.StdEncoding.EncodeToString(ed25519.Sign(key, message))
}

// register updates the record of the agent, or creates it.
func register(registry string, key ed25519.PrivateKey, fields map[string]any) error {
	fields = maps.Clone(fields)
	fields["entity_id"] = idOf(key)
	err := write("PUT", registry+"/v1/entities/"+idOf(key), "rollcall/update/1", key, fields)
	rejected, ok := errors.AsType[Rejected](err)
	if ok && slices.Contains([]string{"entity_not_found", "entity_deregistered"}, rejected.Code) {
		fields["public_key"] = "ed25519:" + base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
		return write("POST", registry+"/v1/entities", "rollcall/register/1", key, fields)
	}
	return err
}

// write sends a signed request.
func write(method, url, purpose string, key ed25519.PrivateKey, fields map[string]any) error {
	now := time.Now().UnixMilli()
	payload, err := json.Marshal(map[string]any{"body": fields, "issued_at": now, "nonce": rand.Text()})
	if err != nil {
		return err
	}
	signature := sign(key, purpose, string(payload))
	body, _ := json.Marshal(map[string]string{"payload": string(payload), "signature": signature})
	request, err := http.NewRequest(method, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	client := http.Client{Timeout: timeout}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode < 300 {
		return nil
	}
	var answer struct{ Error, Message string }
	err = json.NewDecoder(response.Body).Decode(&answer)
	if err != nil || response.StatusCode == http.StatusTooManyRequests || response.StatusCode >= 500 {
		return fmt.Errorf("status %d: %s", response.StatusCode, answer.Message)
	}
	return Rejected{answer.Error, answer.Message}
}

// sendHeartbeats returns nil after the goodbye, which makes the agent inactive at once.
func sendHeartbeats(ctx context.Context, registry string, key ed25519.PrivateKey) error {
	opening, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	socket, _, err := websocket.Dial(opening, registry+"/v1/session", nil)
	if err != nil {
		return err
	}
	defer socket.CloseNow()
	challenge, err := receive(socket, "challenge")
	if err != nil {
		return err
	}
	hello := map[string]any{"type": "hello", "entities": []string{idOf(key)}, "protocol": 1, "client": "go"}
	if err = wsjson.Write(opening, socket, hello); err != nil {
		return err
	}
	welcome, err := receive(socket, "welcome")
	if err != nil {
		return err
	}
	var now int64
	for {
		kind, status := "heartbeat", "active"
		if ctx.Err() != nil {
			kind, status = "goodbye", "inactive"
		}
		now = max(time.Now().UnixMilli(), now+1)
		at := strconv.FormatInt(now, 10)
		signature := sign(key, "rollcall/beat/1", challenge.NodeID, challenge.Nonce, idOf(key), at, status)
		beat := map[string]any{"type": kind, "entity_id": idOf(key), "timestamp_ms": now, "signature": signature}
		if err = wsjson.Write(context.Background(), socket, beat); err != nil {
			return err
		}
		if _, err = receive(socket, "ack"); err != nil || kind == "goodbye" {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Duration(welcome.IntervalSeconds) * time.Second):
		}
	}
}

type frame struct {
	Type, Nonce, Error, Message string
	NodeID                      string `json:"node_id"`
	IntervalSeconds             int    `json:"interval_seconds"`
}

// receive returns the next frame, which must be of this kind.
func receive(socket *websocket.Conn, kind string) (frame, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var answer frame
	if err := wsjson.Read(ctx, socket, &answer); err != nil {
		return answer, err
	}
	final := []string{"superseded", "removed", "entity_deregistered", "protocol_incompatible"}
	if slices.Contains(final, answer.Error) {
		return answer, Rejected{answer.Error, answer.Message}
	}
	if answer.Type != kind {
		return answer, fmt.Errorf("expected %s, received %s: %s %s", kind, answer.Type, answer.Error, answer.Message)
	}
	return answer, nil
}
