//go:build !linux

package system

import (
	"context"
	"errors"
	"net"
)

type sockets struct{}

func (sockets) DialAs(context.Context, string, uint32) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}
