// Places an order, takes a unit back, reports a marketplace's order, and reads the sales.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"

	"shop/store"
)

func check(err error) {
	var refusal *store.GenericOpenAPIError
	if errors.As(err, &refusal) {
		log.Fatalf("%v: %s", err, refusal.Body())
	} else if err != nil {
		log.Fatal(err)
	}
}

// isPrivate reports whether requests to the address are encrypted, or stay on this machine.
func isPrivate(address string) bool {
	parsed, err := url.Parse(address)
	check(err)
	return parsed.Scheme == "https" || parsed.Hostname() == "localhost" || net.ParseIP(parsed.Hostname()).IsLoopback()
}

func main() {
	config := store.NewConfiguration()
	config.Servers = store.ServerConfigurations{{URL: os.Getenv("STORE")}}
	// A redirect could lead the token to plain HTTP.
	config.HTTPClient = &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	if token := os.Getenv("CATALOG_STORE_TOKEN"); token != "" {
		if !isPrivate(os.Getenv("STORE")) && os.Getenv("CATALOG_STORE_ALLOW_HTTP") != "yes" {
			log.Fatal("the token would be sent unencrypted: use https://, or set CATALOG_STORE_ALLOW_HTTP=yes")
		}
		config.AddDefaultHeader("Authorization", "Bearer "+token)
	}
	client := store.NewAPIClient(config)
	ctx := context.Background()

	line := store.NewLine{ItemNumber: store.PtrInt64(1), Quantity: 3}
	request := store.OrderRequest{Lines: []store.NewLine{line}}
	order, _, err := client.OrdersAPI.PlaceOrder(ctx).IdempotencyKey("go-1").OrderRequest(request).Execute()
	check(err)
	fmt.Println("placed for", order.Total)

	back := store.NewReturnLine(1)
	back.SetItemNumber(1)
	oneUnit := store.NewReturn{Lines: []store.ReturnLine{*back}}
	order, _, err = client.OrdersAPI.ReturnUnits(ctx, order.Id).IdempotencyKey("go-1.return").NewReturn(oneUnit).Execute()
	check(err)
	fmt.Println("returned", order.GetReturnedTotal())

	sold := store.NewReportLine(2)
	sold.SetItemNumber(1)
	report := store.OrderReport{Version: 1, Lines: []store.ReportLine{*sold}}
	order, _, err = client.OrdersAPI.ReportOrder(ctx, "etsy", "#1042").OrderReport(report).Execute()
	check(err)
	fmt.Println("reported", order.GetReference())

	sales, _, err := client.ReportsAPI.GetSales(ctx).Read("linearizable").Execute()
	check(err)
	fmt.Println("net sales", sales.Total.Net.Amount)
}
