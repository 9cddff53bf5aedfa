//! Removes customer ids from request logs, because erasing a customer's data does not change log files.

use axum::http::Uri;

/// The path and query of a request, without the value of `customer`.
pub fn target(uri: &Uri) -> String {
    let Some(query) = uri.query() else { return uri.path().to_owned() };
    let is_customer = |pair: &str| form_urlencoded::parse(pair.as_bytes()).any(|(name, _)| name == "customer");
    let pairs: Vec<_> =
        query.split('&').map(|pair| if is_customer(pair) { "customer=REDACTED" } else { pair }).collect();
    format!("{}?{}", uri.path(), pairs.join("&"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_customer_is_hidden_however_it_is_spelled() {
        let uri = Uri::from_static("/v1/orders?customer=ada&q=customer&%63ustomer=a%26b");
        assert_eq!(target(&uri), "/v1/orders?customer=REDACTED&q=customer&customer=REDACTED");
    }
}
