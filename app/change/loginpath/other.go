//go:build !linux

package loginpath

import (
	"errors"
	"net"
)

// Only Linux hosts are managed. These let the controller compile elsewhere.

func routeTo(Connection) route { return route{} }

func replicate(Connection) (client, server *net.TCPConn, err error) {
	return nil, nil, errors.ErrUnsupported
}

func deleteTable(family, name string) error { return errors.ErrUnsupported }

func changedAt(string) int64 { return 0 }
