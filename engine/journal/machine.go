package journal

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/own"
)

// Machine returns an id of the machine, derived from /etc/machine-id as machine-id(5) advises. It is empty if there is none.
func Machine(system fsys.ReadFS) string {
	etc, err := own.Open(system, "/etc")
	if err != nil {
		return ""
	}
	defer etc.Close()
	f, err := etc.Open("machine-id")
	if err != nil {
		return ""
	}
	defer f.Close()
	id, err := io.ReadAll(io.LimitReader(f, 64))
	if err != nil || len(id) < 32 {
		return ""
	}
	mac := hmac.New(sha256.New, id[:32])
	mac.Write([]byte("gyrum"))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// WrongHostError is the error for an apply of one host's record to the machine of another host.
type WrongHostError struct{ Machine, Host string }

// Error names both hosts.
func (e *WrongHostError) Error() string {
	return fmt.Sprintf("this machine is %s, as its last apply recorded, and not %s: use --host %s, or add --rename if it is %s from now on",
		e.Machine, e.Host, e.Machine, e.Host)
}

// ExitCode returns the exit code for this error.
func (e *WrongHostError) ExitCode() int { return drift.ExitRefused }

// CheckHost returns a WrongHostError if the newest apply on this machine was for another host. What another machine recorded says
// nothing: a state folder can be a part of a copied disk.
func (s *State) CheckHost(machine, host string) error {
	if s.Host == "" || s.Host == host || s.Machine != "" && machine != "" && s.Machine != machine {
		return nil
	}
	return &WrongHostError{s.Host, host}
}
